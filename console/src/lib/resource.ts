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

export function arnOf(service: "sqs" | "sns", { region, account, name }: Resource): string {
  return `arn:aws:${service}:${region}:${account}:${name}`;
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
