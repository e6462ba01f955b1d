import { plural } from "../../lib/format";
import { Badge } from "../../ui/parts";

/** Warns that the message counts on the page are incomplete. */
export function UncountedShards({ shards }: { shards?: number[] | null }) {
  if (!shards?.length) return null;
  return <Badge tone="warning">Counts omit {plural(shards.length, "unreachable shard")}</Badge>;
}
