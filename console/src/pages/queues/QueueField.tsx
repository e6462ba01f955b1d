import { admin } from "../../api/admin";
import { ONCE, usePoll } from "../../lib/poll";
import type { Scope } from "../../lib/resource";
import { Field } from "../../ui/form";

interface Props {
  label: string;
  scope: Scope;
  hint?: string;
  apiNames?: string[];
  placeholder?: string;
  required?: boolean;
  value: string;
  onChange: (value: string) => void;
}

/** A field for a queue's name or ARN, which suggests the queues of one account and region. */
export function QueueField({ scope: { account, region }, ...field }: Props) {
  const search = field.value.trim() || undefined;
  const found = usePoll(
    (signal) => admin.queues({ account, region, search, order: "name", limit: 20 }, signal),
    ONCE,
    search,
  );
  return <Field {...field} suggestions={found.data?.queues.map((queue) => queue.name) ?? []} />;
}
