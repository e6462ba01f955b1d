/** Returns a queue's policy with the statement that `squorum topic subscribe` adds, unless it has it. */
export function withGrant(policy: string, queue: string, topic: string): string {
  const statement = {
    Effect: "Allow",
    Principal: { Service: "sns.amazonaws.com" },
    Action: "sqs:SendMessage",
    Resource: queue,
    Condition: { ArnEquals: { "aws:SourceArn": topic } },
  };
  const document = policy ? JSON.parse(policy) : { Version: "2012-10-17" };
  const statements: Record<string, unknown>[] = [document.Statement ?? []].flat();
  const isSame = (other: Record<string, unknown>) =>
    Object.entries(statement).every(([key, value]) => JSON.stringify(other[key]) === JSON.stringify(value));
  return statements.some(isSame)
    ? policy
    : JSON.stringify({ ...document, Statement: [...statements, statement] });
}
