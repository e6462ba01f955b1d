// The buttons and confirmations for disabling, enabling and deleting a schedule.
import { type Need, useRefusal } from "../../api/permissions";
import type { ScheduleSummary } from "../../api/types";
import { Button } from "../../ui/Button";
import { DialogForm, FormDialog, openDialog } from "../../ui/Dialog";
import { Editor } from "../../ui/Editor";
import { notify } from "../../ui/Toasts";
import { effectOf } from "./effects";
import { checkTarget, request } from "./requests";

type Props = { schedule: ScheduleSummary };

const verbFor = ({ state }: ScheduleSummary) => (state === "disabled" ? "Enable" : "Disable");

function Subject({ schedule: { name, group } }: Props) {
  return (
    <>
      the schedule <b>{name}</b> in the group {group}
    </>
  );
}

function SwitchDialog({ schedule }: Props) {
  const verb = verbFor(schedule);
  const State = verb === "Enable" ? "ENABLED" : "DISABLED";
  return (
    <Editor title={`${verb} the schedule`} load={() => request("GET", schedule)}>
      {(loaded, guard) => {
        const save = async () => {
          const current = await guard((it) => effectOf(State, it));
          if (State === "ENABLED") await checkTarget(schedule, current);
          // The definition includes `LastModificationDate`, so the update cannot undo a later change.
          await request("PUT", schedule, { ...current, State });
          notify(`${verb}d ${schedule.name}.`);
        };
        const ifUncertain = `The schedule may have been ${State.toLowerCase()}. It is safe to try again.`;
        return (
          <DialogForm submit={`${verb} schedule`} ifUncertain={ifUncertain} onSubmit={save}>
            <p>
              This {verb.toLowerCase()}s <Subject schedule={schedule} />. {effectOf(State, loaded)}
            </p>
          </DialogForm>
        );
      }}
    </Editor>
  );
}

function DeleteDialog({ schedule }: Props) {
  const remove = async () => {
    await request("DELETE", schedule);
    notify(`Deleted ${schedule.name}.`);
  };
  return (
    <FormDialog
      title="Delete the schedule"
      submit="Delete schedule"
      confirmName={schedule.name}
      ifUncertain="The schedule may have been deleted. Check the list."
      onSubmit={remove}
    >
      <p>
        This permanently deletes <Subject schedule={schedule} /> and any runs that it has left. The messages
        of earlier runs are still delivered.
      </p>
    </FormDialog>
  );
}

export function Actions({ schedule }: Props) {
  const update: Need = [schedule.arn, "scheduler:GetSchedule", "scheduler:UpdateSchedule"];
  // The permission usually depends on conditions, so the wildcard asks whether any role may be passed.
  const passRole: Need = [`${schedule.arn}*`, "iam:PassRole"];
  const mayUpdate = !useRefusal(update);
  return (
    <>
      {schedule.state !== "completed" && (
        <Button
          needs={mayUpdate ? passRole : update}
          onClick={() => openDialog(<SwitchDialog schedule={schedule} />)}
        >
          {verbFor(schedule)}
        </Button>
      )}
      <Button
        kind="danger"
        needs={[schedule.arn, "scheduler:DeleteSchedule"]}
        onClick={() => openDialog(<DeleteDialog schedule={schedule} />)}
      >
        Delete
      </Button>
    </>
  );
}
