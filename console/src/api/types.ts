// The types of the admin API, with the names that they have in the Rust source.
export interface Session { authentication: AuthenticationMode; caller: SessionCaller | null; feature_level: number | null; version: string; node_name: string }
export type AuthenticationMode = "disabled" | "prepared" | "enabled";
export interface SessionCaller { arn: string; account: string }
export interface ClusterStatus { health: ClusterHealth; cluster_id: string | null; this_node: string | null; version: string; feature_level: number | null; nodes: NodeStatus[]; waiting: { id: string; address: string }[]; groups: GroupStatus[]; findings: Finding[]; certificates?: { purpose: string; expires_at_ms: number }[]; last_backup_at_ms?: number | null }
export type ClusterHealth = "healthy" | "degraded" | "unavailable";
export interface NodeStatus { id: string; name: string | null; address: string; state: "alive" | "unreachable"; membership: "active" | "joining" | "leaving"; last_seen_ms: number | null; version: string | null; leader_count: number; disk_free_bytes: number | null; disk_total_bytes: number | null; clock_offset_ms: number | null }
export interface GroupStatus { name: string; leader: string | null; term: number; replicas: { node: string; is_voter: boolean; lag_entries: number | null }[] }
export interface Finding { code: string; severity: "info" | "warning" | "critical"; what: string; why: string; next_step: string }
export interface Diagnosis { problem: string; title: string; severity: "critical" | "warning"; cause: string; since_ms: number; next_step: string; command: string | null; message_id: string | null; group_id: string | null }
export interface ProblemList { problems: (Diagnosis & { resource: string })[]; problem_count: number }
export interface Activity { messages_last_minute: number }
export interface QueueSummary { name: string; account: string; region: string; visible: number; in_flight: number; delayed: number; oldest_age_seconds: number | null; sent: Activity; received: Activity; deleted: Activity; dead_letters_last_hour: number; dead_letter_queue: string | null; is_dead_letter_queue: boolean; problems?: Diagnosis[]; trend?: (number | null)[] }
export interface QueueList { queues: QueueSummary[]; queue_count: number; problem_count: number; unreachable_nodes: string[]; totals?: { visible: number; in_flight: number; delayed: number; sent_last_minute: number; received_last_minute: number; deleted_last_minute: number } }
type Series = (number | null)[];
export interface History { start_ms: number; step_seconds: number; visible: Series; in_flight: Series; delayed: Series; oldest_age_seconds: Series; sent: Series; received: Series; deleted: Series }
export interface Client { principal: string; address: string; messages_last_minute: number; last_seconds_ago: number }
export interface QueueClients { senders: Client[]; receivers: Client[] }
export interface QueueLinks { dead_letter_queue: string | null; dead_letter_sources: string[]; subscriptions: { arn: string; topic: string }[]; mappings: TriggerDetails[] }
export type MessageState = "visible" | "in-flight" | "delayed";
export interface MessageAttribute { DataType: string; StringValue?: string | null; BinaryValue?: string | null }
export interface Message { MessageId: string; Body?: string | null; BodyBase64?: string | null; MD5OfBody: string; Attributes: Record<string, string>; MessageAttributes?: Record<string, MessageAttribute>; VisibleAt?: number | null; Partition: number; State?: MessageState | null; Position?: string | null }
export interface MessagesPage { messages: Message[]; next_token: string | null; scanned: number; unreadable?: { message_id: string | null; reason: string }[] }
export type MessageOutcome = "done" | "not-found" | "in-flight" | "not-in-flight" | "not-first-in-group" | "no-destination" | "denied" | "retry";
export interface MessageResult { position: string; outcome: MessageOutcome; reason: string | null }
export interface MessageResults { results: MessageResult[] }
export interface MessageGroup { group_id: string; messages: number; is_locked: boolean; locked_until_ms: number | null; head_message_id: string | null; head_receive_count: number; head_sent_at_ms: number }
export interface GroupsPage { groups: MessageGroup[]; next_token: string | null }
export interface TopicSummary { arn: string; subscriptions: number; failing_subscriptions: number }
export interface TopicList { topics: TopicSummary[]; next?: string | null }
export interface SubscriptionDetails { arn: string; protocol: string; endpoint: string; dead_letter_queue: string | null; raw: boolean; filter_scope: string | null; problem: "unconfirmed" | "no_queue" | "forbidden" | "no_key" | "failing" | "idle" | null; delivery: Delivery | null; diagnosis?: Diagnosis | null }
export interface TopicDetails { arn: string; subscriptions: SubscriptionDetails[] }
export interface TopicMatches { subscriptions: { arn: string; endpoint: string; matches: boolean }[] }
export interface Delivery { state: "failing" | "idle" | "unassigned" | "running" | "disabled"; runner: string | null; backlog: number; oldest_age_seconds: number | null; calls: number; errors: number; throttles: number; last_error: string | null; last_error_at_ms: number | null; idle_reason: string | null; failing_since_ms?: number | null }
export interface TriggerDetails { kind: "mapping" | "subscription"; id: string; source: string; function: string; is_enabled: boolean; delivery: Delivery }
export interface FunctionDetails { name: string; settings: { url: string; format: string; timeout_seconds: number; concurrency: number } | null; triggers: TriggerDetails[] }
export interface FunctionList { functions: FunctionDetails[] }
