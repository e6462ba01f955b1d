import { admin } from "../../api/admin";
import type { QueueSummary } from "../../api/types";
import { compact } from "../../lib/format";
import { usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { type Params, type QueueTab, queueHref } from "../../lib/routes";
import { Button, CopyButton } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Stale } from "../../ui/Panel";
import { Badge, Empty, PageHeader } from "../../ui/parts";
import { GroupsTab } from "../messages/GroupsTab";
import { MessagesTab } from "../messages/MessagesTab";
import { SendDialog } from "../messages/SendDialog";
import { UncountedShards } from "../queues/UncountedShards";
import { SettingsTab } from "../settings/SettingsTab";
import { DeleteQueueDialog, depthOf, PurgeDialog } from "./destructive";
import { OverviewTab } from "./OverviewTab";
import { RedriveDialog } from "./RedriveDialog";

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
          <div class="copyable">
            <span class="mono">{arn}</span>
            <CopyButton text={arn} what="ARN" />
          </div>
        }
      >
        {!isMissing && (
          <>
            {summary?.is_dead_letter_queue && (
              <Button icon="redrive" onClick={() => openDialog(<RedriveDialog queue={queue} />)}>
                Redrive all
              </Button>
            )}
            <Button onClick={() => openDialog(<PurgeDialog queue={queue} />)}>Purge</Button>
            <Button kind="danger" onClick={() => openDialog(<DeleteQueueDialog queue={queue} />)}>
              Delete queue
            </Button>
            <Button kind="primary" icon="send" onClick={() => openDialog(<SendDialog queue={queue} />)}>
              Send message
            </Button>
          </>
        )}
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
          <Tabs queue={queue} tab={tab} summary={summary} />
          {tab === "overview" && <OverviewTab queue={queue} source={source} />}
          {tab === "messages" && <MessagesTab queue={queue} summary={summary} params={params} />}
          {tab === "groups" && <GroupsTab queue={queue} params={params} />}
          {tab === "settings" && <SettingsTab queue={queue} />}
        </>
      )}
    </>
  );
}
