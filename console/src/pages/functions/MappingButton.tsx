import { updateMapping } from "../../api/aws";
import { type Need, useRefusal } from "../../api/permissions";
import type { TriggerDetails } from "../../api/types";
import { functionName, parseArn } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { notify } from "../../ui/Toasts";
import { Named } from "../queue/destructive";
import { explainRefusal } from "./refusal";

interface Props {
  mapping: TriggerDetails;
  isPausing: boolean;
}

function MappingDialog({ mapping, isPausing }: Props) {
  const queue = parseArn(mapping.source);
  const name = functionName(mapping.function);
  const verb = isPausing ? "Pause" : "Resume";
  const submit = async () => {
    const scope = parseArn(mapping.mapping_arn ?? mapping.source);
    await updateMapping(scope, mapping.id, { Enabled: !isPausing }).catch((error: Error) => {
      error.message = explainRefusal(error.message, queue.name);
      throw error;
    });
    notify(`${verb}d the mapping from ${queue.name} to ${name}.`);
  };
  return (
    <FormDialog title={`${verb} the mapping`} submit={`${verb} mapping`} onSubmit={submit}>
      <p>
        <b>{name}</b> is {isPausing ? "no longer" : "again"} called with the messages of{" "}
        <Named resource={queue} />.{" "}
        {isPausing
          ? "They wait in the queue until you resume the mapping, unless they expire or another consumer receives them."
          : "This includes the messages that are waiting. If the mapping's owner may no longer run it, you become its owner."}
      </p>
    </FormDialog>
  );
}

/** Returns the first need that the user lacks. To resume a mapping, the user must be able to do its work. */
function useUnmetNeed({ mapping, isPausing }: Props): Need | undefined {
  const needs: (Need | undefined)[] = [
    mapping.mapping_arn ? [mapping.mapping_arn, "lambda:UpdateEventSourceMapping"] : undefined,
    isPausing
      ? undefined
      : [mapping.source, "sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:GetQueueAttributes"],
    isPausing ? undefined : [mapping.function, "lambda:InvokeFunction"],
  ];
  return needs[needs.map(useRefusal).findIndex(Boolean)];
}

function ChangeButton({ mapping, isPausing }: Props) {
  const verb = isPausing ? "Pause" : "Resume";
  const needs = useUnmetNeed({ mapping, isPausing });
  return (
    <Button
      icon={isPausing ? "pause" : "play"}
      label={`${verb} the mapping of ${parseArn(mapping.source).name}`}
      needs={needs}
      onClick={() => openDialog(<MappingDialog mapping={mapping} isPausing={isPausing} />)}
    >
      {verb}
    </Button>
  );
}

/**
 * Pauses or resumes a mapping. A paused mapping is a disabled one, so a tool such as Terraform may
 * enable it again. Resuming an idle one takes it over.
 */
export function MappingButton({ mapping }: { mapping: TriggerDetails }) {
  return (
    <>
      {mapping.delivery.state === "idle" && <ChangeButton mapping={mapping} isPausing={false} />}
      <ChangeButton mapping={mapping} isPausing={mapping.is_enabled} />
    </>
  );
}
