// Explains what disabling and enabling do to the runs of a schedule.

/** The members of the response to `GetSchedule` that the console reads. It sends all of them back. */
export interface Definition {
  ScheduleExpression: string;
  StartDate?: number;
  State: "ENABLED" | "DISABLED";
  Target: { Arn: string; RoleArn: string; DeadLetterConfig?: { Arn: string } };
}

type Timing = Pick<Definition, "ScheduleExpression" | "StartDate">;

export function effectOf(state: Definition["State"], { ScheduleExpression, StartDate }: Timing): string {
  const isOneTime = ScheduleExpression.startsWith("at(");
  if (state === "DISABLED")
    return isOneTime
      ? "It does not run while it is disabled. If its time passes meanwhile, it runs when you enable it."
      : "It does not run while it is disabled, and the missed runs are not made up. A run that is due or is being retried is canceled.";
  if (isOneTime) return "If its time has passed and it has not run yet, it runs immediately.";
  const next =
    ScheduleExpression.startsWith("rate(") && StartDate === undefined
      ? "It runs immediately, and its interval starts again from now."
      : "It continues with its next scheduled time.";
  return `${next} The runs that it missed while it was disabled are not made up.`;
}
