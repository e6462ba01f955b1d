export interface Scope {
  account: string;
  region: string;
}

/** A queue or a topic. */
export interface Resource extends Scope {
  name: string;
}

export const DEFAULT_SCOPE: Scope = { account: "000000000000", region: "us-east-1" };

/** For the ARN of a subscription, this returns the topic. */
export function parseArn(arn: string): Resource & { service: string } {
  const [, , service = "", region = "", account = "", name = ""] = arn.split(":");
  return { service, region, account, name };
}

/** Returns the name in a function's ARN, without its qualifier. */
export function functionName(arn: string): string {
  return arn.split(":")[6] ?? arn;
}

/** The prefixes of the regions outside the `aws` partition, as in `Region::partition` on the node. */
const PARTITIONS = Object.entries({
  "cn-": "aws-cn",
  "us-gov-": "aws-us-gov",
  "us-iso-": "aws-iso",
  "us-isob-": "aws-iso-b",
});

export function arnOf(service: "sqs" | "sns" | "lambda", { region, account, name }: Resource): string {
  const partition = PARTITIONS.find(([prefix]) => region.startsWith(prefix))?.[1] ?? "aws";
  return `arn:${partition}:${service}:${region}:${account}:${name}`;
}

/** Resolves a queue's name or ARN. A name refers to the given account and region. */
export function resolveQueue(text: string, { account, region }: Scope): Resource {
  const name = text.trim();
  return name.startsWith("arn:") ? parseArn(name) : { account, region, name };
}

/** Returns those parts of the scope that differ from the defaults. */
export function scopeLabel({ account, region }: Scope): string {
  return [account !== DEFAULT_SCOPE.account && account, region !== DEFAULT_SCOPE.region && region]
    .filter(Boolean)
    .join(" · ");
}

export function isFifo({ name }: Resource): boolean {
  return name.endsWith(".fifo");
}
