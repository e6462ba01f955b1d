import type { ClusterStatus } from "../../api/types";
import { bytes, count, NONE, plural } from "../../lib/format";
import type { Polled } from "../../lib/poll";
import { Panel } from "../../ui/Panel";
import { Badge, Count, Stats } from "../../ui/parts";
import type { Column } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { PagedTable } from "./PagedTable";
import { type Zone, zones } from "./status";

const ZONE_COLUMNS: Column<Zone>[] = [
  { title: "Zone", cell: ({ name }) => <b>{name ? <Text value={name} /> : "No zone"}</b> },
  {
    title: "Nodes up",
    cell: ({ up, total }) => (
      <span class={`state ${up === total ? "good" : "critical"}`}>
        {count(up)} of {count(total)}
      </span>
    ),
  },
  { title: "Replicas", class: "number", cell: (zone) => <Count value={zone.replicas} /> },
  { title: "Leads", class: "number wide", cell: (zone) => <Count value={zone.leaders} /> },
  {
    title: "Least disk free",
    class: "number wide",
    cell: ({ leastFreeBytes: free }) => (free == null ? NONE : bytes(free)),
  },
];

/** Summarizes the shards and zones of the cluster. A starting node has no placement to report. */
export function Placement({ source }: { source: Polled<ClusterStatus> }) {
  const status = source.data;
  if (!status?.placement) return null;
  const { placement } = status;
  const rows = zones(status);
  const members = status.nodes.length;
  const note = placement.is_paused ? (
    <Badge tone="warning">Rebalancing is paused</Badge>
  ) : (
    members < placement.replication_factor && `each shard has only ${plural(members, "replica")}`
  );
  return (
    <Panel title="Placement" source={source} note={note}>
      <Stats
        items={[
          ["Replication factor", count(placement.replication_factor)],
          ["Shards", count(placement.shard_count)],
          ["Zones", count(rows.filter((zone) => zone.name).length)],
          ["Under-replicated", count(placement.under_replicated_shards)],
          ["Unavailable", count(placement.unavailable_shards)],
          ["Moving", count(placement.moves_in_progress)],
        ]}
      />
      {rows.some((zone) => zone.name) && (
        <PagedTable label="Zones" columns={ZONE_COLUMNS} rows={rows} rowKey={(zone) => zone.name} />
      )}
    </Panel>
  );
}
