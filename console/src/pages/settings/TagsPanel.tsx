import { useState } from "preact/hooks";
import { onQueue } from "../../api/aws";
import { SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, type Resource } from "../../lib/resource";
import { href } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { DialogForm, openDialog } from "../../ui/Dialog";
import { Editor, type Guard } from "../../ui/Editor";
import { Loaded, Panel } from "../../ui/Panel";
import { type Fact, Facts } from "../../ui/parts";
import { RowsEditor, uniqueRows } from "../../ui/RowsEditor";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { type Attributes, changed } from "./attributes";

async function loadTags(queue: Resource): Promise<Attributes> {
  return (await onQueue<{ Tags?: Attributes }>(queue, "ListQueueTags")).Tags ?? {};
}

function TagsForm({ queue, tags, guard }: { queue: Resource; tags: Attributes; guard: Guard<Attributes> }) {
  const [rows, setRows] = useState(() => Object.entries(tags).map(([name, value]) => ({ name, value })));
  const save = async () => {
    const after = Object.fromEntries(uniqueRows(rows, "Tags").map(({ name, value }) => [name, value]));
    const Tags = changed(tags, after);
    const TagKeys = Object.keys(tags).filter((name) => !Object.hasOwn(after, name));
    await guard((it) => [...Object.keys(Tags), ...TagKeys].map((name) => it[name]));
    // New tags are added first, so that a rejected new name does not cost the old tag.
    if (Object.keys(Tags).length) await onQueue(queue, "TagQueue", { Tags });
    if (TagKeys.length) await onQueue(queue, "UntagQueue", { TagKeys });
    notify(`Saved the tags of ${queue.name}.`);
  };
  return (
    <DialogForm submit="Save" onSubmit={save}>
      <RowsEditor
        noun="Tag"
        limit={50}
        apiNames={["Tag", "Tags", "tags"]}
        rows={rows}
        onChange={setRows}
        blank={{ name: "", value: "" }}
      />
    </DialogForm>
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
  const source = usePoll(() => loadTags(queue), SLOW_MS);
  const editor = (
    <Editor title="Edit the tags" load={() => loadTags(queue)}>
      {(tags, guard) => <TagsForm queue={queue} tags={tags} guard={guard} />}
    </Editor>
  );
  const edit = source.data && (
    <Button
      icon="edit"
      label="Edit the tags"
      needs={[arnOf("sqs", queue), "sqs:TagQueue"]}
      onClick={() => openDialog(editor)}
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
