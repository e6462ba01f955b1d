import type { Need } from "../../api/permissions";
import { session } from "../../api/session";
import { FieldError } from "../../lib/fieldError";
import { arnOf, DEFAULT_SCOPE, type Scope } from "../../lib/resource";
import { Field, useForm } from "../../ui/form";

/** The name is not known yet, so the permission for any name is enough. */
export function toCreate(service: "sqs" | "sns", action: string): Need {
  return [arnOf(service, { ...DEFAULT_SCOPE, name: "*" }), `${service}:${action}`];
}

/** The account and region of a new queue or topic. A signed-in user cannot choose the account. */
export function useScopeFields() {
  const ownAccount = session.value?.caller?.account;
  const [values, bind] = useForm({ ...DEFAULT_SCOPE, account: ownAccount ?? DEFAULT_SCOPE.account });
  const read = (): Scope => {
    if (!/^\d{12}$/.test(values.account))
      throw new FieldError("Account", "An account ID must have 12 digits.");
    if (!/^[a-z0-9-]+$/.test(values.region))
      throw new FieldError("Region", "A region consists of lower-case letters, digits and hyphens.");
    return values;
  };
  const fields = (
    <div class="fields">
      <Field label="Region" {...bind("region")} />
      {!ownAccount && <Field label="Account" {...bind("account")} />}
    </div>
  );
  return [read, fields] as const;
}

export function withFifoSuffix(name: string, isFifo: boolean): string {
  const trimmed = name.trim();
  return isFifo && !trimmed.endsWith(".fifo") ? `${trimmed}.fifo` : trimmed;
}
