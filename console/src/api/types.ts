// Generated from crates/api/admin-api by `make reference`. Do not edit.

/** The response to `GET /access`. */
export interface AccessReport {
  /** The cluster's authentication mode. */
  authentication: Authentication;
  /** Queue policy statements that grant access to any caller that meets a condition, such as a source address. */
  conditional_policies: QueueStatement[];
  /** Requests that succeeded but would be denied with authentication enabled, most recent first. */
  denials: DeniedRequest[];
  /** Subscriptions that cannot deliver messages while authentication is enabled. Their messages are dropped or sent to a dead-letter queue. */
  denied_subscriptions: DeniedSubscription[];
  /** Queue policy statements that grant access to everyone, including anonymous callers. */
  public_policies: QueueStatement[];
  /** Topic policy statements that grant access to every account in the cluster. */
  public_topic_policies: TopicStatement[];
  /** The event source mappings and `lambda` subscriptions. They keep running after authentication is enabled, unless a policy explicitly denies a mapping. */
  triggers: Trigger[];
  /** The IDs of the members that did not respond. Requests that these members handled are not included in `denials`. */
  unreachable_nodes: string[];
}

/** The body of `POST /access`. */
export type AccessStep = {
  step: "prepare";
} | {
  step: "enable";
} | {
  /** The 12-digit ID of the account. */
  account: string;
  step: "new-root-key";
};

/** A key that encrypts the messages of one account. */
export interface AccountKey {
  /** The creation time, in milliseconds since the Unix epoch. */
  created_at_ms: number;
  /** The name of the key, as `ACCOUNT/NUMBER`. */
  name: string;
}

/** Statistics about a queue's recent sends, receives or deletes. */
export interface Activity {
  /** The most recent request. Null if there has been none since the nodes started. */
  last: LastRequest | null;
  /** The number of messages in the last minute. */
  messages_last_minute: number;
}

/** The cluster's authentication mode. */
export type Authentication = "disabled" | "prepared" | "enabled";

/** Determines which requests need credentials. */
export type AuthenticationMode = "disabled" | "prepared" | "enabled";

/** The response to the `begin` step. */
export interface BackupBegun {
  /** The metadata group, followed by the shards in order. */
  groups: CapturedGroup[];
  /** The approximate number of messages. */
  messages: number;
  /** An upper bound on the time for which writes were paused. */
  paused_ms: number;
  /** A random ID that gives access to the chunks. Keep it secret. */
  snapshot: string;
  /** The moment that the snapshot represents, in milliseconds since the Unix epoch. */
  taken_at_ms: number;
}

/** The properties of a backup that a cluster checks before it accepts it. */
export interface BackupDescription {
  /** Number of shards that the original cluster added later. If this field is present, the cluster gets a replication factor and at least as many shards. */
  added_shards?: number | null;
  /** The total size of the chunks. */
  bytes: number;
  /** The feature level of the original cluster. */
  feature_level: number;
  /** The ID of the backup. An unfinished restore with the same ID is resumed. */
  id: string;
  /** The cluster ID in the KMS encryption context of the wrapped keys. */
  kms_cluster_id: string;
  /** The names of the master keys that the backup needs. */
  master_keys: string[];
  /** The size of the metadata group's chunks. */
  metadata_bytes: number;
  /** Number of shards that the original cluster was bootstrapped with. */
  shards: number;
  /** Those master keys that a KMS protects. */
  wrapped_keys: WrappedMasterKey[];
}

/** The response to the `end` step. */
export interface BackupEnded {
  /** Whether the cluster recorded the backup as its last successful one. This requires feature level 8. */
  is_recorded: boolean;
}

/** The body of `POST /backup`. */
export type BackupStep = {
  /** The time after which a paused Raft group resumes by itself, at most 3,000. */
  max_pause_ms: number;
  step: "begin";
} | {
  /** The value that `begin` returned. */
  snapshot: string;
  step: "end";
  /** The value that `begin` returned if the backup was written completely, or null otherwise. */
  taken_at_ms: number | null;
};

/** A Raft group that cannot get the replicas that it needs. */
export interface BlockedGroup {
  /** The name of the Raft group. */
  group: string;
  /** `no-majority` if too many of the group's voters are down, or `no-destination` if no running node in a suitable zone has room for a replica. */
  reason: string;
}

/** A Raft group's part of a snapshot. */
export interface CapturedGroup {
  /** The group's log clock. */
  clock_ms: number;
  /** The log index of the group's last entry. */
  index: number;
  /** The ID of the node that holds the group's rows. */
  node: string;
  /** The Raft term of the group's last entry. */
  term: number;
}

/** A TLS certificate that a node presents. */
export interface Certificate {
  /** The time at which the certificate expires, in milliseconds since the Unix epoch. */
  expires_at_ms: number;
  /** The connections on which the node presents the certificate. */
  purpose: CertificatePurpose;
}

export type CertificatePurpose = "clients" | "cluster";

/** The response to `GET /backup/chunks`. */
export interface ChunkList {
  /** The number of log entries that the responding node has applied in all groups. Its rate of increase shows how busy the cluster is. */
  applied_entries: number;
  /** Consecutive chunks of the group. */
  chunks: ListedChunk[];
  /** The value of `start` for the next page, or null if this is the last page. */
  next: string | null;
}

/** The recent activity of one principal at one address. */
export interface Client {
  /** The client's IP address. */
  address: string;
  /** The number of seconds since the client's most recent request. */
  last_seconds_ago: number;
  /** The approximate number of messages in the last minute. */
  messages_last_minute: number;
  /** The principal that made the requests. */
  principal: string;
}

/** The body of `POST /cluster`. */
export interface ClusterChange {
  /** The number of nodes that store each shard, either 3 or 5. */
  replication_factor: number;
}

export type ClusterHealth = "healthy" | "degraded" | "unavailable";

/** A key that the cluster generated for its own use. */
export interface ClusterKey {
  /** If the key has been retired, the time after which its signatures are no longer accepted, in milliseconds since the Unix epoch. Null otherwise. */
  expires_at_ms: number | null;
  /** Whether this is the active key of its kind. */
  is_current: boolean;
  /** The purpose of the key. */
  kind: ClusterKeyKind;
  /** The key's version number, which increases with each rotation. */
  number: number;
}

/** The purpose of a key that the cluster generates for its own use. */
export type ClusterKeyKind = "session" | "receipt-handle" | "sns" | "deduplication";

/** The response to `POST /keys` when cluster keys were rotated. */
export interface ClusterKeysRotated {
  /** All valid keys of the kinds that were rotated. Present only if the request set `keys`. */
  cluster_keys: ClusterKey[];
}

export interface ClusterStatus {
  /** The TLS certificates of the responding node. */
  certificates: Certificate[];
  /** The cluster ID, as 32 hexadecimal digits. Null if the node has not joined a cluster yet. */
  cluster_id: string | null;
  /** The feature level that the metadata group and all shards use. */
  feature_level: number | null;
  /** Problems and notices, most severe first. */
  findings: Finding[];
  /** The metadata group, followed by the shards. */
  groups: GroupStatus[];
  /** The overall health of the cluster. */
  health: ClusterHealth;
  /** The moment that the last complete backup captured, in milliseconds since the Unix epoch. Null if the cluster has not been backed up. */
  last_backup_at_ms: number | null;
  /** The members, sorted by ID. */
  nodes: NodeStatus[];
  /** A summary of the placement. Null if the cluster has no replication factor. */
  placement: PlacementStatus | null;
  /** The ID of the responding node. Null while the node is starting. */
  this_node: string | null;
  /** The version of the responding node. */
  version: string;
  /** The nodes that are waiting to join, sorted by ID. */
  waiting: WaitingNode[];
}

/** The policy statement that determined a decision. */
export interface DecidingStatement {
  /** The ARN of a managed policy or the name of an inline policy. Null if the statement is in the queue's or topic's own policy. */
  policy: string | null;
  /** The type of the policy, such as `identity-based policy`. */
  policy_type: string;
  /** The statement's `Sid`, if it has one. */
  sid: string | null;
}

/** The result of evaluating the policies that apply to a request. */
export type Decision = "allowed" | "denied" | "not-allowed";

/** The progress of a mapping, or of a subscription whose endpoint is a URL or a function. */
export interface Delivery {
  /** The number of messages that have not been delivered yet, including those in flight. */
  backlog: number;
  /** The number of calls since the runner took over, including errors and throttles. */
  calls: number;
  /** The number of those calls that failed. */
  errors: number;
  /** The time of the first failure since the last success, in milliseconds since the Unix epoch. Null if the most recent call succeeded. */
  failing_since_ms: number | null;
  /** The reason that no calls are made. Null unless the state is `idle`. */
  idle_reason: string | null;
  /** The most recent failure, which is kept after later calls have succeeded. Null if there has been none. */
  last_error: string | null;
  /** The time of `last_error`, in milliseconds since the Unix epoch. */
  last_error_at_ms: number | null;
  /** The age of the oldest message in the backlog, in seconds. Null if there is none. */
  oldest_age_seconds: number | null;
  /** The ID of the node that makes the calls. Null if there is none. */
  runner: string | null;
  /** Whether messages are being delivered. */
  state: DeliveryState;
  /** The number of those calls that found the function throttled or unavailable. */
  throttles: number;
}

/** The state of a mapping or subscription. The variants are ordered from worst to best. */
export type DeliveryState = "failing" | "idle" | "unassigned" | "running" | "disabled";

/** A group of similar requests that would have been denied if authentication had been enabled. */
export interface DeniedRequest {
  /** The access key ID that the client sent. */
  access_key_id: string;
  /** The requested action. Empty if the request would be denied because of its credentials, regardless of the action. */
  action: string;
  /** The number of such requests. */
  count: number;
  /** The time of the most recent request, in milliseconds since the Unix epoch. */
  last_at_ms: number;
  /** The reason for the denial. */
  reason: string;
  /** The resource that the request accessed. */
  resource: string;
  /** The client's IP address. */
  source_address: string;
}

/** A subscription that cannot deliver messages, because the queue's policy does not allow the topic to call `sqs:SendMessage`. */
export interface DeniedSubscription {
  /** Whether `queue` is the subscription's dead-letter queue rather than its endpoint. */
  is_dead_letter_queue: boolean;
  /** The ARN of the queue whose policy denies the delivery. */
  queue: string;
  /** The ARN of the subscription. */
  subscription: string;
  /** The ARN of the topic. */
  topic: string;
}

/** A problem with its cause, its start time and the next step. */
export interface Diagnosis {
  /** An explanation of what is wrong. */
  cause: string;
  /** A shell command that helps with the next step, if there is one. */
  command: string | null;
  /** The number of notifications that the subscription has recently dropped, if there are any. Problems that have this field are listed first. */
  dropped?: number | null;
  /** The ID of the affected FIFO message group, if there is one. */
  group_id: string | null;
  /** The ID of the message that causes the problem, if there is one. */
  message_id: string | null;
  /** Advice on what to do. */
  next_step: string;
  /** The kind of problem. */
  problem: Problem;
  /** The urgency of the problem. */
  severity: ProblemSeverity;
  /** The time at which the problem began, in milliseconds since the Unix epoch. */
  since_ms: number;
  /** A short name for the kind of problem, such as `poison message`. */
  title: string;
}

/** The response to `GET /policy/explain`. */
export interface Explanation {
  /** The permission that the action requires. */
  action: string;
  /** The cluster's authentication mode. Decisions are enforced only when it is `enabled`. */
  authentication: Authentication;
  /** The statement that allowed or denied the request. Null if no statement applies. This can happen even for an allowed request, because an account's root user does not need an `Allow` statement. */
  decided_by: DecidingStatement | null;
  /** The result of evaluating the policies. */
  decision: Decision;
  /** The error message that the client would receive. Null if the request is allowed. */
  denial_message: string | null;
  /** Condition keys that appear in a policy but were not set in the simulated request. If a real request sets these keys, the decision may be different. */
  missing_keys: string[];
  /** The caller's ARN, or `anonymous`. */
  principal: string;
  /** The ARN of the resource. */
  resource: string;
  /** Condition keys that were set in the simulated request but were not tested by any policy. */
  unused_keys: string[];
}

/** A secret that may have been written to disk in plaintext, and that is still valid. */
export interface ExposedSecret {
  /** `access-key` if the secret is an access key. For a cluster key, this is the key's kind, such as `session`. */
  kind: string;
  /** The access key ID, or `KIND/NUMBER` for a cluster key. */
  name: string;
  /** The ARN of the access key's owner. Null for a cluster key. */
  owner: string | null;
  /** Whether the secret was ever stored in plaintext. */
  plaintext: Plaintext;
}

export interface Finding {
  /** A stable identifier for the kind of finding. Scripts should check this field rather than the descriptive text. */
  code: string;
  /** The recommended action. */
  next_step: string;
  /** One of `info`, `warning` or `critical`. */
  severity: string;
  /** A description of the problem. */
  what: string;
  /** The cause or consequence of the problem. */
  why: string;
}

/** The settings of a function. */
export interface FunctionDefinition {
  /** The maximum number of concurrent calls. */
  concurrency: number;
  /** The request format: `invoke`, `http` or `sqsd`. */
  format: string;
  /** The maximum duration of a call, in seconds. */
  timeout_seconds: number;
  /** The URL of the function. Secrets are shown as `****`. */
  url: string;
}

/** A function that the responding node defines, or that a mapping or subscription refers to. */
export interface FunctionDetails {
  /** The name of the function. */
  name: string;
  /** The function's settings on the responding node. Null if that node does not define it. */
  settings: FunctionDefinition | null;
  /** The mappings and subscriptions that invoke the function, starting with those that have a problem. */
  triggers: TriggerDetails[];
}

/** The response to `GET /functions`. */
export interface FunctionList {
  /** The functions, starting with those that have a problem. */
  functions: FunctionDetails[];
}

/** The response to the `prepare` step and to `POST /restore/chunk`. */
export interface GroupProgress {
  /** Number of chunks that the group has loaded. This is also the index of the next chunk. */
  chunks: number;
  /** Whether the group's old rows have been removed. */
  is_prepared: boolean;
}

export interface GroupStatus {
  /** One of `healthy`, `starting`, `under-replicated` or `unavailable`. Null if the cluster has no replication factor. */
  condition: string | null;
  /** The node ID of the leader. Null if the group has no leader. */
  leader: string | null;
  /** The IDs of the voters after the current move. Null if the group is not moving. */
  moving_to: string[] | null;
  /** The name of the Raft group, such as `meta` or `shard-0`. */
  name: string;
  /** The group's replicas. Every member has a replica of the metadata group. */
  replicas: ReplicaStatus[];
  /** The current Raft term. */
  term: number;
}

/** The response to `GET /queues/{account}/{name}/groups`. */
export interface GroupsPage {
  /** The message groups that contain at least one message. */
  groups: MessageGroup[];
  /** The value to pass as `token` to fetch the next page. It can be set even if this page is empty. Null on the last page. */
  next_token: string | null;
}

/** Samples at regular intervals, oldest first. All arrays have the same length. An element is null if the node recorded nothing at that time. */
export interface History {
  /** The number of delayed messages. */
  delayed: (number | null)[];
  /** The number of messages deleted during the interval. */
  deleted: (number | null)[];
  /** The number of messages in flight. */
  in_flight: (number | null)[];
  /** The age of the oldest message, or 0 if there was none. */
  oldest_age_seconds: (number | null)[];
  /** The number of messages received during the interval. */
  received: (number | null)[];
  /** The number of messages sent during the interval. */
  sent: (number | null)[];
  /** The time of the first sample, in milliseconds since the Unix epoch. */
  start_ms: number;
  /** The interval between samples, either 10 or 60. */
  step_seconds: number;
  /** The number of visible messages. */
  visible: (number | null)[];
}

/** A report of the data that someone with access to the disk could read without the master key. */
export interface KeyExposure {
  /** Whether the cluster ever stored messages without encrypting them. */
  plaintext_messages: Plaintext;
  /** The total number of exposed secrets, including any that are not listed. */
  secret_count: number;
  /** Secrets that may have been written to disk in plaintext and are still valid. At most 1,000 are listed. */
  secrets: ExposedSecret[];
  /** The total number of queues and topics with unkeyed digests, including any that are not listed. */
  unkeyed_digest_count: number;
  /** The ARNs of FIFO queues and topics whose deduplication digests are computed without a secret key. At most 1,000 are listed. An attacker can use such a digest to confirm a guess about a message body or deduplication ID. */
  unkeyed_digests: string[];
}

/** The response to `GET /keys`. */
export interface KeyReport {
  /** The keys that encrypt each account's messages. New messages are encrypted with the account's highest-numbered key. Earlier keys are kept so that existing messages can be decrypted. */
  account_keys: AccountKey[];
  /** The cluster keys that are still valid. Empty if the node does not have the master key. */
  cluster_keys: ClusterKey[];
  /** Data that can be read from disk without the master key. Null if the node does not have the master key. */
  exposure: KeyExposure | null;
  /** The KMS keys that are needed to decrypt stored data. */
  kms_keys: KmsKey[];
  /** The master key that encrypts all other keys, as `ID/FINGERPRINT`. Null if encryption at rest is disabled. */
  master_key: string | null;
  /** The result of the message scan. Null unless the request set `messages=true` and the cluster uses a KMS. */
  message_scan: KmsMessageScan | null;
  /** The master keys that each member has loaded. */
  nodes: MemberKeys[];
  /** The responding node's newest master key, if the cluster has not started using it yet. */
  pending_master_key: string | null;
  /** The number of stored records that contain secrets, grouped by the master key that encrypts them. */
  secrets: SecretRecords[];
  /** The time at which encryption at rest was enabled, in milliseconds since the Unix epoch. */
  since_ms: number | null;
}

/** The response to `POST /keys` when an account key was rotated. */
export interface KeyRotated {
  /** The name of the new account key. Present only if the request set `account`. */
  account_key: string;
}

/** The body of `POST /keys`. Exactly one of `account` and `keys` must be set. */
export interface KeyRotation {
  /** The ID of the account whose key is to be rotated. */
  account?: string | null;
  /** The cluster keys to rotate. */
  keys?: ClusterKeyKind[];
  /** If true, signatures made with the previous cluster keys are rejected immediately. This field can only be used together with `keys`. Defaults to false. */
  revoke?: boolean;
}

/** A KMS key that is needed to decrypt stored data. */
export interface KmsKey {
  /** The ARN of the key, or its configured name if the ARN is unknown. */
  key: string;
  /** The IDs of the master keys that this KMS key encrypts. Only master keys that are in use are listed. */
  master_keys: string[];
  /** The number of stored messages that depend on this key. Null if messages were not scanned. */
  messages: number | null;
}

/** The result of scanning the stored messages to find out which KMS keys are needed to decrypt them. */
export interface KmsMessageScan {
  /** Whether every message was scanned. */
  is_complete: boolean;
  /** The number of messages whose KMS key is unknown. To identify a message's KMS key, the node asks the KMS to decrypt the message's data key, and that request failed for these messages. */
  unidentified: number;
}

/** The time and origin of the most recent send, receive or delete request for a queue. */
export interface LastRequest {
  /** The client's IP address. */
  address: string;
  /** The principal that made the request. */
  principal: string;
  /** The number of seconds since the request. */
  seconds_ago: number;
}

/** A chunk of rows. */
export interface ListedChunk {
  /** The size of the chunk. */
  bytes: number;
  /** The SHA-256 digest of the chunk, in hexadecimal. */
  digest: string;
  /** Number of messages among the rows. */
  messages: number;
  /** The chunk's first key, in hexadecimal. */
  start: string;
  /** The table that the rows belong to. */
  table: number;
}

/** A message attribute, as in the SNS `Publish` action. */
export interface MatchAttribute {
  /** The value of a binary attribute, in Base64. */
  BinaryValue?: string | null;
  /** The type, such as `String`, `String.Array`, `Number` or `Binary`. */
  DataType: string;
  /** The value of any attribute that is not binary. */
  StringValue?: string | null;
}

/** The body of `POST /topics/{account}/{name}/match`. */
export interface MatchRequest {
  /** The message attributes, by name. */
  attributes: Record<string, MatchAttribute>;
  /** The message body. */
  message: string;
}

/** The master keys that a member has loaded. */
export interface MemberKeys {
  /** Whether the member has the master key that it needs to decrypt stored data. */
  can_decrypt: boolean;
  /** The master keys that the member has loaded. */
  master_keys: string[];
  /** The name of the member. */
  name: string;
  /** The ID of the member. */
  node: string;
}

/** A message, with the same field names as in a `ReceiveMessage` response. */
export interface Message {
  /** The system attributes, such as `SentTimestamp`, keyed by name. */
  Attributes: Record<string, string>;
  /** The message body. Omitted if the body is not valid UTF-8. */
  Body?: string | null;
  /** The base64-encoded message body. Present only if the body is not valid UTF-8. */
  BodyBase64?: string | null;
  /** The MD5 digest of the body, in hexadecimal. */
  MD5OfBody: string;
  /** The message attributes, keyed by name. Omitted if the message has none. */
  MessageAttributes?: Record<string, MessageAttribute>;
  /** The message ID. */
  MessageId: string;
  /** The number of the partition that stores the message. */
  Partition: number;
  /** An opaque value that identifies the message in a request to delete, release or redrive it. It never refers to any other message. Omitted by older nodes. */
  Position?: string | null;
  /** The state of the message. Omitted by older nodes. */
  State?: MessageState | null;
  /** The time at which a delayed or in-flight message becomes visible, in milliseconds since the Unix epoch. Omitted for a visible message. */
  VisibleAt?: number | null;
}

/** The type and value of a message attribute. */
export interface MessageAttribute {
  /** The base64-encoded value of a binary attribute. */
  BinaryValue?: string | null;
  /** The data type, such as `String`. */
  DataType: string;
  /** The value of a string or number attribute. */
  StringValue?: string | null;
}

/** A message group of a FIFO queue. */
export interface MessageGroup {
  /** The message group ID. */
  group_id: string;
  /** The ID of the group's first message. Null if the message is so corrupt that its ID cannot be read. */
  head_message_id: string | null;
  /** The number of times that the first message has been received. */
  head_receive_count: number;
  /** The time at which the first message was sent, in milliseconds since the Unix epoch. */
  head_sent_at_ms: number;
  /** Whether the group's first message is in flight. No message of a locked group is delivered. */
  is_locked: boolean;
  /** The time at which the first message's visibility timeout expires, in milliseconds since the Unix epoch. Null unless the group is locked. */
  locked_until_ms: number | null;
  /** The number of messages in the group, in any state. */
  messages: number;
}

/** The effect of an action on one message. */
export type MessageOutcome = "done" | "not-found" | "in-flight" | "not-in-flight" | "not-first-in-group" | "no-destination" | "denied" | "retry";

/** The result of an action for one message. */
export interface MessageResult {
  /** The effect on the message. */
  outcome: MessageOutcome;
  /** The position from the request. */
  position: string;
  /** A sentence that explains the outcome. Null if the outcome is `done`. */
  reason: string | null;
}

/** The response to an action on selected messages. */
export interface MessageResults {
  /** One result for each position, in the order of the request. */
  results: MessageResult[];
}

/** The messages to act on. */
export interface MessageSelection {
  /** The ARN of the queue to which a redrive moves the messages. By default, each message returns to the queue from which it was dead-lettered. */
  destination?: string | null;
  /** Whether to delete or redrive messages that are in flight. Defaults to false. */
  include_in_flight: boolean;
  /** The `Position` of each message, as returned by a peek. A request takes 1 to 100 positions. */
  positions: string[];
}

/** The state of a stored message. */
export type MessageState = "visible" | "in-flight" | "delayed";

/** The response to `GET /queues/{account}/{name}/messages`. */
export interface MessagesPage {
  /** The matching messages. Field names are the same as in a `ReceiveMessage` response. */
  messages: Message[];
  /** The value to pass as `token` to fetch the next page. It can be set even if this page is empty. Null on the last page. */
  next_token: string | null;
  /** The number of messages scanned, including those that did not match the state or the filters. */
  scanned: number;
  /** Messages that could not be decrypted. The node cannot tell whether these messages match the filters. Omitted if empty. */
  unreadable?: UndecryptableMessage[];
}

/** The body of `POST /nodes`. */
export type NodeChange = {
  change: "add";
  /** The ID of the joining node. */
  node: string;
} | {
  change: "replace";
  /** The name or ID of the lost member. */
  lost: string;
  /** The ID of the joining node. Required only if several nodes are waiting to join. */
  with: string | null;
} | {
  /** Allows the change even if fewer members remain than the replication factor. */
  allow_fewer_replicas?: boolean;
  change: "drain";
  /** The name or ID of the member. */
  node: string;
} | {
  /** Allows the change even if fewer members remain than the replication factor. */
  allow_fewer_replicas?: boolean;
  change: "remove";
  /** The name or ID of the lost member. */
  node: string;
};

/** The response to `POST /nodes`, which is sent once the change has been committed. */
export interface NodeChanged {
  /** The ID of the node that is joining or leaving. */
  node: string;
  /** A warning that is included if too few members remain for the cluster to tolerate a failure. */
  warning?: string | null;
}

/** The replicas and leaderships of one member. */
export interface NodeShare {
  /** The estimated size of the backlog in the shards that the member stores. */
  bytes: number;
  /** The ID of the member. */
  node: string;
  /** The number of groups that the member is the preferred leader of after rebalancing. */
  planned_leaders: number;
  /** The number of shards that the member stores after rebalancing. */
  planned_replicas: number;
  /** The number of shards that the member stores. */
  replicas: number;
  /** The member's zone. Null if it has none. */
  zone: string | null;
}

export interface NodeStatus {
  /** The address at which other nodes connect to the node. */
  address: string;
  /** The difference between the member's clock and the responding node's clock. Positive if the member's clock is ahead. */
  clock_offset_ms: number | null;
  /** The free space on the node's data disk. */
  disk_free_bytes: number | null;
  /** The size of the node's data disk. */
  disk_total_bytes: number | null;
  /** The node ID. */
  id: string;
  /** The number of milliseconds since the last contact with the node. Null if there has been no contact since the responding node started. */
  last_seen_ms: number | null;
  /** The number of Raft groups that the node leads. */
  leader_count: number;
  /** One of `active`, `joining` or `leaving`. Without a replication factor, an active member votes in every Raft group. */
  membership: string;
  /** The name of the node, if it is known. */
  name: string | null;
  /** The ID of the member that the node is replacing, if any. */
  replaces: string | null;
  /** The number of shards that the node stores or is receiving. */
  replica_count: number;
  /** Either `alive` or `unreachable`. */
  state: string;
  /** The version that the node is running. */
  version: string | null;
  /** The zone of the node, if it has one. */
  zone: string | null;
}

/** The shard that stores a partition, and the leader of that shard. */
export interface PartitionLocation {
  /** The node ID of the shard's leader. Null if the shard has no leader. */
  leader: string | null;
  /** The partition number. */
  partition: number;
  /** The number of the shard that stores the partition. */
  shard: number;
}

export interface PlacementStatus {
  /** Whether rebalancing is paused. */
  is_paused: boolean;
  /** The number of Raft groups that are moving to other nodes. */
  moves_in_progress: number;
  /** The number of nodes that should store each shard. */
  replication_factor: number;
  /** The number of shards. */
  shard_count: number;
  /** The number of shards that have no running majority. */
  unavailable_shards: number;
  /** The number of shards that have a majority, but too few running replicas. */
  under_replicated_shards: number;
}

/** Whether data was ever stored in plaintext. */
export type Plaintext = "yes" | "possibly" | "no";

/** A kind of problem. The variants are ordered from most to least serious. */
export type Problem = "dead-letter-queue-missing" | "dead-letter-queue-denied" | "failing-function" | "failing-subscription" | "blocked-group" | "poison-message" | "hung-consumer" | "expiring-messages" | "no-consumer" | "backlog" | "dead-letters" | "holds-dead-letters";

/** The response to `GET /problems`. */
export interface ProblemList {
  /** The total number of problems, including any that are not listed. */
  problem_count: number;
  /** The first `limit` problems, most serious first. */
  problems: ResourceProblem[];
}

/** The urgency of a problem. */
export type ProblemSeverity = "critical" | "warning";

/** The response to `GET /queues/{account}/{name}/clients`. */
export interface QueueClients {
  /** The clients that receive messages, busiest first. */
  receivers: Client[];
  /** The clients that send messages, busiest first. */
  senders: Client[];
}

/** The response to `GET /queues/{account}/{name}/links`. */
export interface QueueLinks {
  /** The ARN of the queue's dead-letter queue. Null if the queue has no redrive policy. */
  dead_letter_queue: string | null;
  /** The ARNs of up to 1,000 queues that use this queue as their dead-letter queue. */
  dead_letter_sources: string[];
  /** The event source mappings that receive from the queue. */
  mappings: TriggerDetails[];
  /** Up to 1,000 subscriptions that deliver to the queue. */
  subscriptions: QueueSubscription[];
}

/** The response to `GET /queues`. */
export interface QueueList {
  /** The number of matching queues that have a problem. */
  problem_count: number;
  /** The total number of queues that match the filters, including any that are not listed. */
  queue_count: number;
  /** The first `limit` queues in the requested order. */
  queues: QueueSummary[];
  /** The sums over all matching queues. */
  totals: QueueTotals;
  /** The shards of which no replica responded. Their messages are missing from the counts. */
  uncounted_shards: number[];
  /** The IDs of the members that did not respond. Requests that these members handled are not included in the activity counts. */
  unreachable_nodes: string[];
}

/** The response to `GET /status/queue`. */
export interface QueueLocation {
  /** The ID of the account that owns the queue. */
  account: string;
  /** The number of partitions that new messages are spread over. These are the first partitions. Null if the cluster has no replication factor, or for a FIFO queue, which uses all of its partitions. */
  active_partitions: number | null;
  /** The name of the queue. */
  name: string;
  /** The queue's partitions. */
  partitions: PartitionLocation[];
}

/** A statement in a queue's policy. */
export interface QueueStatement {
  /** The ARN of the queue. */
  queue: string;
  /** The statement's `Sid`, or its position in the policy if it has no `Sid`. */
  statement: string;
}

/** A subscription that delivers to a queue. */
export interface QueueSubscription {
  /** The ARN of the subscription. */
  arn: string;
  /** The ARN of the topic. */
  topic: string;
}

/** The message counts and recent activity of a queue. */
export interface QueueSummary {
  /** The ID of the account that owns the queue. */
  account: string;
  /** The name of the queue's dead-letter queue. Null if the queue has no redrive policy. */
  dead_letter_queue: string | null;
  /** The number of messages that were moved to the dead-letter queue in the last hour. */
  dead_letters_last_hour: number;
  /** The number of messages whose delay has not yet elapsed. */
  delayed: number;
  /** Recent delete activity. */
  deleted: Activity;
  /** The number of messages that have been received but not yet deleted. */
  in_flight: number;
  /** Whether another queue uses this queue as its dead-letter queue. */
  is_dead_letter_queue: boolean;
  /** The name of the queue. */
  name: string;
  /** The age of the oldest message that has not been deleted. Null if the queue is empty. */
  oldest_age_seconds: number | null;
  /** The queue's most serious problem. Null if the queue is healthy. */
  problem: Problem | null;
  /** All problems of the queue, most serious first. */
  problems: Diagnosis[];
  /** Recent receive activity. */
  received: Activity;
  /** The region of the queue. */
  region: string;
  /** Recent send activity. */
  sent: Activity;
  /** The number of messages in the queue at up to 60 regular intervals during the last hour, oldest first. An element is null if nothing was recorded. Omitted unless the request sets `trends`. */
  trend?: (number | null)[] | null;
  /** The queue's shards of which no replica responded. Their messages are missing from the counts. Omitted if there are none, and in lists, which report them once for all queues. */
  uncounted_shards?: number[] | null;
  /** The number of messages that are available to be received. */
  visible: number;
}

/** The message counts and rates of several queues together. */
export interface QueueTotals {
  /** The number of delayed messages. */
  delayed: number;
  /** The number of messages deleted in the last minute. */
  deleted_last_minute: number;
  /** The number of messages in flight. */
  in_flight: number;
  /** The number of messages received in the last minute. */
  received_last_minute: number;
  /** The number of messages sent in the last minute. */
  sent_last_minute: number;
  /** The number of visible messages. */
  visible: number;
}

/** The state of rebalancing, and the moves that remain. */
export interface RebalanceStatus {
  /** The groups that need a repair or a drain that is not possible. */
  blocked: BlockedGroup[];
  /** Whether no move, new shard or change of a preferred leader is in progress, planned or blocked, and `waiting_for` is empty. */
  is_balanced: boolean;
  /** Whether an operator has paused rebalancing. */
  is_paused: boolean;
  /** The moves in progress. */
  moving: ReplicaMove[];
  /** The share of each member. */
  nodes: NodeShare[];
  /** The number of groups that are not led by their preferred leader, although it is running. */
  pending_leader_transfers: number;
  /** The moves that follow, in order, if nothing else changes and rebalancing is not paused. */
  planned: ReplicaMove[];
  /** The number of shards after rebalancing. */
  planned_shard_count: number;
  /** The number of nodes that store each shard. Null if every node stores every shard. */
  replication_factor: number | null;
  /** The current number of shards. */
  shard_count: number;
  /** The IDs of the members that are joining, leaving, or down but not yet considered lost. */
  waiting_for: string[];
}

/** The body of `POST /rebalance`. */
export type RebalanceStep = {
  step: "pause";
} | {
  step: "resume";
} | {
  /** The name or ID of the member that has the replica. */
  from: string;
  /** The name of the Raft group, such as `shard-3` or `meta`. */
  group: string;
  step: "move";
  /** The name or ID of the member that receives the replica. */
  to: string;
};

/** The recovery of one shard. */
export interface RecoveredShard {
  /** The name of the Raft group, such as `shard-3`. */
  group: string;
  /** Whether that node has a replica. If not, the shard restarts empty. */
  has_survivor: boolean;
  /** The IDs of the shard's nodes that do not respond. */
  lost: string[];
  /** The number of messages in that replica, not counting the end of its log. */
  messages: number;
  /** The ID of the node on which the shard restarts. */
  node: string;
}

/** The body of `POST /recovery`. */
export interface RecoveryRequest {
  /** The names or IDs of the members to remove. They must be exactly those in the plan. */
  lost: string[];
}

/** A change to the nodes that store a Raft group. */
export interface ReplicaMove {
  /** The estimated size of the shard's backlog. */
  bytes: number;
  /** The IDs of the nodes that give up their replica. */
  from: string[];
  /** The name of the Raft group. */
  group: string;
  /** One of `repair`, `zone`, `drain`, `surplus`, `disk`, `data`, `balance` and `cancel`. Null for a move in progress. */
  reason: string | null;
  /** The IDs of the nodes that receive a replica. */
  to: string[];
}

export interface ReplicaStatus {
  /** The index of the last entry that the replica has reported as applied. */
  applied_index: number | null;
  /** A digest of the replica's state at `digest_index`, as 16 hexadecimal digits. */
  digest: string | null;
  /** The log index at which `digest` was computed. */
  digest_index: number | null;
  /** Whether the replica is a voter, according to the group's leader. */
  is_voter: boolean;
  /** The number of entries between `applied_index` and the end of the group's log. */
  lag_entries: number | null;
  /** The ID of the node that hosts the replica. */
  node: string;
}

/** A problem and the resource that has it. */
export interface ResourceProblem {
  /** An explanation of what is wrong. */
  cause: string;
  /** A shell command that helps with the next step, if there is one. */
  command: string | null;
  /** The number of notifications that the subscription has recently dropped, if there are any. Problems that have this field are listed first. */
  dropped?: number | null;
  /** The ID of the affected FIFO message group, if there is one. */
  group_id: string | null;
  /** The ID of the message that causes the problem, if there is one. */
  message_id: string | null;
  /** Advice on what to do. */
  next_step: string;
  /** The kind of problem. */
  problem: Problem;
  /** The ARN of the queue or subscription. */
  resource: string;
  /** The urgency of the problem. */
  severity: ProblemSeverity;
  /** The time at which the problem began, in milliseconds since the Unix epoch. */
  since_ms: number;
  /** A short name for the kind of problem, such as `poison message`. */
  title: string;
}

/** The response to the `finish` step. */
export interface RestoreFinished {
  /** The access keys that exist in the restored cluster, up to a limit of 1,000. */
  access_keys: RestoredAccessKey[];
}

/** The response to the `begin` and `finish-shard` steps. */
export interface RestoreNumber {
  /** Identifies the restore in later requests. */
  restore: number;
}

/** The response to `GET /restore`. */
export interface RestoreStatus {
  /** The ID of the backup that was most recently restored or is being restored, or null if there is none. */
  backup: string | null;
  /** The ID of this cluster. */
  cluster_id: string;
  /** Whether authentication is enabled in this cluster. A restore replaces this setting. */
  is_authentication_enabled: boolean;
  /** Whether that restore has yet to finish. */
  is_in_progress: boolean;
}

/** The body of `POST /restore`. */
export type RestoreStep = {
  /** Describes the backup. */
  backup: BackupDescription;
  step: "begin";
} | {
  /** 0 for the metadata group, or the shard number plus 1. */
  group: number;
  /** The number that `begin` returned. */
  restore: number;
  step: "prepare";
} | {
  /** Number of chunks that the shard must have loaded. */
  chunks: number;
  /** The shard's log clock at the moment of the backup. */
  clock_ms: number;
  /** The shard number plus 1. */
  group: number;
  /** The number that `begin` returned. */
  restore: number;
  step: "finish-shard";
} | {
  /** Number of chunks that the metadata group must have loaded. */
  chunks: number;
  /** The number that `begin` returned. */
  restore: number;
  step: "finish";
};

/** An access key that a restore has brought back. */
export interface RestoredAccessKey {
  /** The account that the key belongs to. */
  account: string;
  /** The access key ID. */
  id: string;
  /** The name of the user, or null for the account's root user. */
  user: string | null;
}

/** A newly created access key for an account's root user. */
export interface RootKey {
  /** The access key ID. */
  access_key_id: string;
  /** The ID of the account. */
  account: string;
  /** The secret access key. It cannot be retrieved again. */
  secret_access_key: string;
}

/** The response to `POST /access`. */
export interface RootKeys {
  /** The root access keys that this request created. */
  root_keys: RootKey[];
}

/** A count of the stored records whose secrets are encrypted with a particular master key. */
export interface SecretRecords {
  /** The master key. Null for records that are stored in plaintext. */
  master_key: string | null;
  /** The number of records. */
  records: number;
}

/** The response to `GET /session`. */
export interface Session {
  /** The cluster's authentication mode, as known to the responding node. */
  authentication: AuthenticationMode;
  /** The identity that signed the request. Null if the request has no verified signature. */
  caller: SessionCaller | null;
  /** The feature level that the metadata group and all shards use. */
  feature_level: number | null;
  /** The name of the responding node. */
  node_name: string;
  /** The version of the responding node. */
  version: string;
}

/** A verified identity. */
export interface SessionCaller {
  /** The 12-digit ID of the caller's account. */
  account: string;
  /** The ARN of the root user, IAM user or role session. */
  arn: string;
}

/** The shards that have lost their majority, and how each of them is recovered. */
export interface ShardRecoveryPlan {
  /** The IDs of the members that the recovery removes permanently. */
  lost: string[];
  /** The shards to recover. The list is empty if every shard has a majority. */
  shards: RecoveredShard[];
}

/** The settings and delivery status of a subscription. */
export interface SubscriptionDetails {
  /** The ARN of the subscription. */
  arn: string;
  /** The ARN of the subscription's dead-letter queue, if it has one. */
  dead_letter_queue: string | null;
  /** The progress of the deliveries to a URL or a function. Null for a subscribed queue. */
  delivery: Delivery | null;
  /** The cause, the start time and the next step if the subscription is failing or has recently dropped notifications. Otherwise null. */
  diagnosis: Diagnosis | null;
  /** The ARN of the subscribed queue or function, or the URL. Secrets are shown as `****`. */
  endpoint: string;
  /** The scope of the filter policy, either `MessageAttributes` or `MessageBody`. Null if the subscription has no filter policy. */
  filter_scope: string | null;
  /** The reason that messages cannot be delivered. Null if delivery works. */
  problem: SubscriptionProblem | null;
  /** The protocol: `sqs`, `http`, `https` or `lambda`. */
  protocol: string;
  /** The same value as `endpoint`. Older versions send only this field. */
  queue: string;
  /** Whether raw message delivery is enabled. */
  raw: boolean;
}

/** The result for one subscription. */
export interface SubscriptionMatch {
  /** The ARN of the subscription. */
  arn: string;
  /** The ARN of the subscribed queue or function, or the URL. Secrets are shown as `****`. */
  endpoint: string;
  /** Whether the subscription is confirmed and its filter policy, if any, accepts the message. */
  matches: boolean;
}

/** A reason that messages cannot be delivered to a subscriber. */
export type SubscriptionProblem = "unconfirmed" | "no_queue" | "forbidden" | "no_key" | "failing" | "idle";

/** The response to `GET /topics/{account}/{name}`. */
export interface TopicDetails {
  /** The ARN of the topic. */
  arn: string;
  /** The topic's subscriptions, sorted by endpoint. */
  subscriptions: SubscriptionDetails[];
}

/** The response to `GET /topics`. */
export interface TopicList {
  /** The value to pass as `after` to fetch the next page. Omitted on the last page. */
  next?: string | null;
  /** Up to 100 topics, sorted by ARN. */
  topics: TopicSummary[];
}

/** The response to `POST /topics/{account}/{name}/match`. */
export interface TopicMatches {
  /** The topic's subscriptions, sorted by endpoint. */
  subscriptions: SubscriptionMatch[];
}

/** A statement in a topic's policy. */
export interface TopicStatement {
  /** The statement's `Sid`, or its position in the policy if it has no `Sid`. */
  statement: string;
  /** The ARN of the topic. */
  topic: string;
}

/** The subscription counts of a topic. */
export interface TopicSummary {
  /** The ARN of the topic. */
  arn: string;
  /** The number of notifications that the subscriptions have recently dropped. Omitted if there are none. */
  dropped?: number | null;
  /** The number of subscriptions whose messages cannot be delivered. */
  failing_subscriptions: number;
  /** The number of subscriptions. */
  subscriptions: number;
}

/** A mapping or subscription that invokes a function. */
export interface Trigger {
  /** The ARN of the function, including any qualifier. */
  function: string;
  /** The UUID of the mapping, or the ARN of the subscription. */
  id: string;
  /** False if the mapping is disabled. Always true for a subscription. */
  is_enabled: boolean;
  /** The kind of trigger. */
  kind: TriggerKind;
  /** The ARN of the queue or topic that supplies the messages. */
  source: string;
}

/** A trigger and the progress of its deliveries. */
export interface TriggerDetails {
  /** The progress of the deliveries. */
  delivery: Delivery;
  /** The ARN of the function, including any qualifier. */
  function: string;
  /** The UUID of the mapping, or the ARN of the subscription. */
  id: string;
  /** False if the mapping is disabled. Always true for a subscription. */
  is_enabled: boolean;
  /** The kind of trigger. */
  kind: TriggerKind;
  /** The ARN of the queue or topic that supplies the messages. */
  source: string;
}

/** The way in which a function is invoked. */
export type TriggerKind = "mapping" | "subscription";

/** A stored message that could not be decrypted. */
export interface UndecryptableMessage {
  /** The message ID. Null if the message is so corrupt that its ID cannot be read. */
  message_id: string | null;
  /** The reason that decryption failed. */
  reason: string;
}

/** The body of `POST /upgrade`. */
export type UpgradeStep = {
  step: "finish";
};

/** The response to `POST /upgrade`, which is sent once the new feature level has been committed. */
export interface Upgraded {
  /** The cluster's new feature level. */
  feature_level: number;
}

export interface WaitingNode {
  /** The address at which other nodes connect to the node. */
  address: string;
  /** The node ID, which you can pass to `POST /nodes`. */
  id: string;
}

/** A master key that a KMS has encrypted. */
export interface WrappedMasterKey {
  /** The encrypted key, in hexadecimal. */
  ciphertext: string;
  /** The ID of the master key. */
  id: string;
}
