import { admin } from "../../api/admin";
import type { QueueSummary } from "../../api/types";
import { compact } from "../../lib/format";
import { usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { type Params, type QueueTab, queueHref } from "../../lib/routes";
import { CopyButton } from "../../ui/Button";
import { Stale } from "../../ui/Panel";
import { Badge, Empty, PageHeader } from "../../ui/parts";
import { CausesTab } from "../causes/CausesTab";
import { summarize } from "../controls/controls";
import { PausedBanner } from "../controls/pause";
import { GroupsTab } from "../messages/GroupsTab";
import { MessagesTab } from "../messages/MessagesTab";
import { UncountedShards } from "../queues/UncountedShards";
import { SettingsTab } from "../settings/SettingsTab";
import { depthOf } from "./destructive";
import { OverviewTab } from "./OverviewTab";
import { QueueActions } from "./QueueActions";

function Tabs({ queue, tab, summary }: { queue: Resource; tab: QueueTab; summary?: QueueSummary }) {
  const link = (target: QueueTab, label: string, detail?: string) => (
    <a href={queueHref(queue, target)} aria-current={target === tab ? "page" : undefined}>
      {label}
      {detail && (
        <>
          {" "}
          <Badge>{detail}</Badge>
        </>
      )}
    </a>
  );
  return (
    <nav class="tabs" aria-label="Queue">
      {link("overview", "Activity")}
      {link("causes", "Causes")}
      {link("messages", "Messages", summary && compact(depthOf(summary)))}
      {isFifo(queue) && link("groups", "Groups")}
      {link("settings", "Settings")}
    </nav>
  );
}

export function QueuePage({ queue, tab, params }: { queue: Resource; tab: QueueTab; params: Params }) {
  const source = usePoll((signal) => admin.queue(queue, signal));
  const summary = source.data;
  const arn = arnOf("sqs", queue);
  const isMissing = source.error?.status === 404;
  const badges = (
    <>
      {isFifo(queue) && <Badge>FIFO</Badge>}
      {summary?.is_dead_letter_queue && <Badge>dead-letter queue</Badge>}
      <UncountedShards shards={summary?.uncounted_shards} />
      <Stale source={source} />
    </>
  );
  return (
    <>
      <PageHeader
        title={queue.name}
        parent={["Queues", "#/queues"]}
        badges={badges}
        detail={
          <>
            <div class="copyable">
              <span class="mono">{arn}</span>
              <CopyButton text={arn} what="ARN" />
            </div>
            {summarize(summary?.controls).map((phrase) => (
              <a key={phrase} class="badge info" href={queueHref(queue, "settings")}>
                {phrase}
              </a>
            ))}
          </>
        }
      >
        {!isMissing && (summary || source.error) && <QueueActions queue={queue} summary={summary} />}
      </PageHeader>
      {isMissing ? (
        <div class="panel">
          <Empty icon="search" title="This queue does not exist">
            <p>It may have been deleted, or it may be in another account or region.</p>
            <a class="button" href="#/queues">
              View all queues
            </a>
          </Empty>
        </div>
      ) : (
        <>
          {summary?.controls?.paused && <PausedBanner queue={queue} paused={summary.controls.paused} />}
          <Tabs queue={queue} tab={tab} summary={summary} />
          {tab === "overview" && <OverviewTab queue={queue} source={source} />}
          {tab === "causes" && <CausesTab queue={queue} summary={summary} />}
          {tab === "messages" && <MessagesTab queue={queue} summary={summary} params={params} />}
          {tab === "groups" && <GroupsTab queue={queue} params={params} />}
          {tab === "settings" && <SettingsTab queue={queue} summary={source} />}
        </>
      )}
    </>
  );
}
