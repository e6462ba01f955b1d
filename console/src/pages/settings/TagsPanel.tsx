import { useState } from "preact/hooks";
import { onQueue } from "../../api/aws";
import { ONCE, usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { href } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Loaded, Panel } from "../../ui/Panel";
import { type Fact, Facts } from "../../ui/parts";
import { RowsEditor, uniqueRows } from "../../ui/RowsEditor";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { type Attributes, changed } from "./attributes";

function TagsDialog({ queue, tags }: { queue: Resource; tags: Attributes }) {
  const [rows, setRows] = useState(() => Object.entries(tags).map(([name, value]) => ({ name, value })));
  const save = async () => {
    const after = Object.fromEntries(uniqueRows(rows).map(({ name, value }) => [name, value]));
    const Tags = changed(tags, after);
    const TagKeys = Object.keys(tags).filter((name) => !Object.hasOwn(after, name));
    // New tags are added first, so that a rejected new name does not cost the old tag.
    if (Object.keys(Tags).length) await onQueue(queue, "TagQueue", { Tags });
    if (TagKeys.length) await onQueue(queue, "UntagQueue", { TagKeys });
    notify(`Saved the tags of ${queue.name}.`);
  };
  return (
    <FormDialog title="Edit the tags" submit="Save" onSubmit={save}>
      <RowsEditor noun="Tag" limit={50} rows={rows} onChange={setRows} blank={{ name: "", value: "" }} />
    </FormDialog>
  );
}

function linkToFilter([key, value]: [string, string]): Fact {
  const link = (
    <a href={href("queues", { tag: `${key}=${value}` })} title="View the queues with this tag">
      <Text value={value} />
    </a>
  );
  // The filter cannot express a key that contains its separator.
  return [key, value && !key.includes("=") ? link : value];
}

export function TagsPanel({ queue }: { queue: Resource }) {
  const source = usePoll(
    async () => (await onQueue<{ Tags?: Attributes }>(queue, "ListQueueTags")).Tags ?? {},
    ONCE,
  );
  const tags = source.data;
  const edit = tags && (
    <Button
      icon="edit"
      label="Edit the tags"
      onClick={() => openDialog(<TagsDialog queue={queue} tags={tags} />)}
    >
      Edit
    </Button>
  );
  return (
    <Panel title="Tags" source={source} actions={edit}>
      <Loaded source={source}>
        {(data) =>
          Object.keys(data).length ? (
            <Facts items={Object.entries(data).map(linkToFilter)} />
          ) : (
            <p class="panel-body muted">The queue has no tags.</p>
          )
        }
      </Loaded>
    </Panel>
  );
}
