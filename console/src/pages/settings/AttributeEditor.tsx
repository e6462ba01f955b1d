// Loads and saves a queue's attributes for the forms that change them.
import type { ComponentType } from "preact";
import { onQueue } from "../../api/aws";
import { arnOf, type Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Editor } from "../../ui/Editor";
import { notify } from "../../ui/Toasts";
import { type Attributes, changed } from "./attributes";

export interface FormProps {
  queue: Resource;
  attributes: Attributes;
  /**
   * Stores those of the attributes that the user has changed, unless someone else has changed them too.
   * `prepare` runs first, but only if there is no such conflict.
   */
  save: (attributes: Attributes, prepare?: () => Promise<void>) => Promise<void>;
}

export async function loadAttributes(queue: Resource): Promise<Attributes> {
  const input = { AttributeNames: ["All"] };
  return (await onQueue<{ Attributes: Attributes }>(queue, "GetQueueAttributes", input)).Attributes;
}

interface Props {
  queue: Resource;
  what: string;
  Form: ComponentType<FormProps>;
  isWide?: boolean;
}

function AttributeEditor({ queue, what, Form, isWide }: Props) {
  return (
    <Editor title={`Edit the ${what}`} isWide={isWide} load={() => loadAttributes(queue)}>
      {(attributes, guard) => {
        const save: FormProps["save"] = async (edited, prepare) => {
          const Attributes = changed(attributes, edited);
          const names = Object.keys(Attributes);
          await guard((it) => names.map((name) => it[name]));
          await prepare?.();
          if (names.length === 0) return;
          await onQueue(queue, "SetQueueAttributes", { Attributes });
          notify(`Saved the settings of ${queue.name}.`);
        };
        return <Form queue={queue} attributes={attributes} save={save} />;
      }}
    </Editor>
  );
}

export function EditButton(props: Props) {
  return (
    <Button
      icon="edit"
      label={`Edit the ${props.what}`}
      needs={[arnOf("sqs", props.queue), "sqs:SetQueueAttributes"]}
      onClick={() => openDialog(<AttributeEditor {...props} />)}
    >
      Edit
    </Button>
  );
}
