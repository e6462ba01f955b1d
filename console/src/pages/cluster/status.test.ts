import assert from "node:assert/strict";
import { test } from "node:test";
import { UNREACHABLE } from "../../api/node";
import type { ClusterStatus, GroupStatus, NodeStatus, ReplicaStatus, ScrubStatus } from "../../api/types";
import {
  lastScrubMs,
  nodeNotes,
  nodeState,
  replicaNotes,
  sortedGroups,
  sortedNodes,
  verdictOf,
} from "./status";

const UP: Partial<NodeStatus> = {
  state: "alive",
  membership: "active",
  standing: "eligible",
  cost_ms: 2,
  cut_members: [],
  has_stop_permit: false,
};

const node = (id: string, fields: Partial<NodeStatus> = {}) =>
  ({ ...UP, id, name: `node${id}`, ...fields }) as NodeStatus;
const replica = (id: string, fields: Partial<ReplicaStatus> = {}) =>
  ({ node: id, is_voter: true, is_current: true, lag_entries: 0, ...fields }) as ReplicaStatus;
const group = (name: string, replicas: ReplicaStatus[], fields: Partial<GroupStatus> = {}) =>
  ({ name, leader: "1", condition: "healthy", replicas, ...fields }) as GroupStatus;
const cluster = (nodes: NodeStatus[], groups: GroupStatus[] = []) =>
  ({ nodes, groups, placement: { replication_factor: 3 } }) as ClusterStatus;

const THREE = cluster([node("1"), node("2"), node("3", { state: "unreachable" })]);

test("an active node shows its standing", () => {
  const state = (fields: Partial<NodeStatus>) => nodeState(node("1", fields));
  assert.deepEqual(state({}), ["Up", "good"]);
  assert.deepEqual(state({ standing: null }), ["Up", "good"]);
  assert.deepEqual(state({ standing: "slow" }), ["Slow", "warning"]);
  assert.deepEqual(state({ standing: "badly-connected" }), ["Badly connected", "warning"]);
  assert.deepEqual(state({ standing: "recovering" }), ["Recovering", "info"]);
  assert.deepEqual(state({ standing: "slow", membership: "leaving" }), ["Leaving", "warning"]);
});

test("the notes give the cost of a slow node, its cut links and its permit", () => {
  const notes = (fields: Partial<NodeStatus>) => nodeNotes(THREE, node("1", fields));
  assert.deepEqual(notes({}), []);
  assert.deepEqual(notes({ standing: "slow", cost_ms: 230 }), ["needs 230 ms for a write"]);
  assert.deepEqual(notes({ cut_members: ["3", "2"] }), ["cannot reach node2, node3"]);
  assert.deepEqual(notes({ state: "unreachable", last_seen_ms: 4000, has_stop_permit: true }), [
    "last seen 4s ago",
    "holds a stop permit",
  ]);
});

test("the notes give a node's damage, and the oldest pass counts as the last scrub", () => {
  const scrubbed = (fields: Partial<ScrubStatus>) => node("1", { scrub: fields as ScrubStatus });
  assert.deepEqual(nodeNotes(THREE, scrubbed({ damaged_messages: 1, repaired_messages: 2, percent: 0 })), [
    "has 1 damaged message",
    "has repaired 2 messages",
    "scrubbing (0%)",
  ]);
  const last = (...times: (number | null)[]) =>
    lastScrubMs(cluster([node("2"), ...times.map((ms) => scrubbed({ completed_at_ms: ms }))]));
  assert.deepEqual([last(), last(7, 5), last(7, null)], [0, 5, 0]);
});

test("a replica is behind if it is not current, whatever the number of entries", () => {
  const notes = (it: ReplicaStatus) => replicaNotes(THREE, group("shard-0", [replica("1"), it]));
  assert.deepEqual(notes(replica("2", { lag_entries: 9000 })), []);
  assert.deepEqual(notes(replica("2", { is_current: false, lag_entries: 40 })), ["node2: 40 behind"]);
  assert.deepEqual(notes(replica("2", { is_current: false, lag_entries: null })), ["node2: behind"]);
  assert.deepEqual(notes(replica("2", { is_voter: false })), ["node2 (learner): current"]);
  assert.deepEqual(notes(replica("3", { is_current: null })), ["node3: unreachable"]);
});

test("partial failures are listed before healthy rows", () => {
  const status = cluster(
    [
      node("1"),
      node("2", { cut_members: ["3"] }),
      node("3", { standing: "slow" }),
      node("4", { state: "unreachable" }),
    ],
    [
      group("meta", [replica("1"), replica("2", { is_voter: false, is_current: false })]),
      group("shard-0", [replica("2", { is_current: false })]),
      group("shard-1", [replica("1")], { leader: null, is_stalled: true }),
    ],
  );
  const names = (rows: { name: string | null }[]) => rows.map((row) => row.name);
  assert.deepEqual(names(sortedNodes(status)), ["node4", "node2", "node3", "node1"]);
  assert.deepEqual(names(sortedGroups(status)), ["shard-1", "shard-0", "meta"]);
});

test("only a node that is ready and responds can call the cluster healthy", () => {
  const healthy = { health: "healthy", findings: [] } as unknown as ClusterStatus;
  const verdict = (outage: string | null, isOld = false) => verdictOf(healthy, outage, isOld)[0];
  assert.equal(verdict(null), "Cluster healthy");
  assert.equal(verdict(null, true), "Cluster health unknown");
  assert.equal(verdict(UNREACHABLE), "This node is unreachable");
  assert.equal(verdict("this node cannot reach a majority of the cluster"), "This node has no quorum");
  assert.equal(verdict("the disk is not responding"), "This node is not ready");
});
