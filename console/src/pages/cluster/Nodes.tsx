import type { ClusterStatus, NodeStatus } from "../../api/types";
import { bytes, count, NONE } from "../../lib/format";
import { Badge, Count } from "../../ui/parts";
import type { Column } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { PagedTable } from "./PagedTable";
import { hasWorkingLeader, nodeNotes, nodeState, sortedNodes } from "./status";

function Disk({ node }: { node: NodeStatus }) {
  const { disk_free_bytes: free, disk_total_bytes: total } = node;
  if (free == null || !total) return <>{NONE}</>;
  return (
    <div class="disk">
      <progress
        class={free / total < 0.1 ? "critical" : undefined}
        max={total}
        value={total - free}
        aria-label="Disk space in use"
      />
      <small>
        {bytes(free)} free of {bytes(total)}
      </small>
    </div>
  );
}

function State({ status, node }: { status: ClusterStatus; node: NodeStatus }) {
  const [label, tone] = nodeState(node);
  return (
    <>
      <span class={`state ${tone}`}>{label}</span>
      {nodeNotes(status, node).map((note) => (
        <small key={note} class="below">
          <Text value={note} />
        </small>
      ))}
    </>
  );
}

export function Nodes({ status }: { status: ClusterStatus }) {
  const lag = (node: NodeStatus) => {
    const lags = status.groups.flatMap((group) =>
      group.replicas.flatMap((replica) =>
        replica.node === node.id && replica.lag_entries != null ? [replica.lag_entries] : [],
      ),
    );
    return lags.length && node.state === "alive" ? <Count value={Math.max(...lags)} /> : NONE;
  };
  const working = status.groups.filter((group) => hasWorkingLeader(status, group));
  const zone: Column<NodeStatus> = {
    title: "Zone",
    class: "wide",
    cell: (node) => <Text value={node.zone ?? NONE} />,
  };
  const columns: Column<NodeStatus>[] = [
    {
      title: "Node",
      cell: (node) => (
        <>
          <b>
            <Text value={node.name ?? node.id} />
          </b>{" "}
          {node.id === status.this_node && <Badge>this node</Badge>}
          <small class="below mono wide">{node.id}</small>
        </>
      ),
    },
    { title: "State", cell: (node) => <State status={status} node={node} /> },
    ...(status.nodes.some((node) => node.zone) ? [zone] : []),
    {
      title: "Address",
      class: "widest",
      cell: (node) => (
        <span class="mono">
          <Text value={node.address || NONE} />
        </span>
      ),
    },
    { title: "Version", class: "wide", cell: (node) => <Text value={node.version ?? NONE} /> },
    { title: "Shards", class: "number wide", cell: (node) => <Count value={node.replica_count} /> },
    {
      title: "Leads",
      class: "number wide",
      cell: (node) => <Count value={working.filter((group) => group.leader === node.id).length} />,
    },
    { title: "Largest lag", class: "number wide", cell: lag },
    {
      title: "Clock offset",
      class: "number widest",
      cell: (node) => (node.clock_offset_ms == null ? NONE : `${count(node.clock_offset_ms)} ms`),
    },
    { title: "Disk", cell: (node) => <Disk node={node} /> },
  ];
  return <PagedTable label="Nodes" columns={columns} rows={sortedNodes(status)} rowKey={(node) => node.id} />;
}
