import { session } from "../../api/session";
import { DEFAULT_SCOPE, type Scope } from "../../lib/resource";
import { Field, useForm } from "../../ui/form";

/** The account and region of a new queue or topic. A signed-in user cannot choose the account. */
export function useScopeFields() {
  const ownAccount = session.value?.caller?.account;
  const [values, bind] = useForm({ ...DEFAULT_SCOPE, account: ownAccount ?? DEFAULT_SCOPE.account });
  const read = (): Scope => {
    if (!/^\d{12}$/.test(values.account)) throw new Error("An account ID must have 12 digits.");
    if (!/^[a-z0-9-]+$/.test(values.region))
      throw new Error("A region consists of lower-case letters, digits and hyphens.");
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
