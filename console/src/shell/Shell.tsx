import { useErrorBoundary, useLayoutEffect } from "preact/hooks";
import { admin } from "../api/admin";
import { toError } from "../api/errors";
import { outage } from "../api/node";
import type { ClusterStatus, Session } from "../api/types";
import { route } from "../lib/navigation";
import { FAST_MS, type Polled, SLOW_MS, usePoll } from "../lib/poll";
import { arnOf } from "../lib/resource";
import type { Route } from "../lib/routes";
import { useStore } from "../lib/store";
import { ClusterPage } from "../pages/cluster/ClusterPage";
import { FunctionPage } from "../pages/functions/FunctionPage";
import { FunctionsPage } from "../pages/functions/FunctionsPage";
import { OverviewPage } from "../pages/overview/OverviewPage";
import { QueuePage } from "../pages/queue/QueuePage";
import { QueuesPage } from "../pages/queues/QueuesPage";
import { SchedulesPage } from "../pages/schedules/SchedulesPage";
import { TopicPage } from "../pages/topics/TopicPage";
import { TopicsPage } from "../pages/topics/TopicsPage";
import { closeDialog, DialogHost } from "../ui/Dialog";
import { Failure } from "../ui/Panel";
import { Empty, PageHeader } from "../ui/parts";
import { Toasts } from "../ui/Toasts";
import { focusHeading, useKeyboard } from "./keyboard";
import { OutageBanner } from "./OutageBanner";
import { Sidebar } from "./Sidebar";

function Page({ current, status }: { current: Route; status: Polled<ClusterStatus> }) {
  const [error, reset] = useErrorBoundary();
  if (error)
    return (
      <>
        <PageHeader title="This page cannot be shown" />
        <Failure error={toError(error)} onRetry={reset} />
      </>
    );
  switch (current.page) {
    case "overview":
    case "sign-in":
      return <OverviewPage status={status} />;
    case "queues":
      return <QueuesPage params={current.params} />;
    case "queue":
      return <QueuePage queue={current.resource} tab={current.tab} params={current.params} />;
    case "topics":
      return <TopicsPage params={current.params} />;
    case "topic":
      return <TopicPage topic={current.resource} />;
    case "functions":
      return <FunctionsPage params={current.params} />;
    case "function":
      return <FunctionPage name={current.name} />;
    case "schedules":
      return <SchedulesPage params={current.params} />;
    case "cluster":
      return <ClusterPage status={status} />;
    case "not-found":
      return (
        <>
          <PageHeader title="Page not found" />
          <Empty icon="search" title="There is no page at this address">
            <a class="button" href="#/">
              Go to the overview
            </a>
          </Empty>
        </>
      );
  }
}

function subjectOf(current: Route): string {
  if ("resource" in current) return arnOf("sqs", current.resource);
  return "name" in current ? current.name : "";
}

export function Shell({ session }: { session: Session }) {
  const current = useStore(route);
  const showsStatus = current.page === "overview" || current.page === "cluster";
  const status = usePoll(admin.status, showsStatus ? FAST_MS : SLOW_MS, String(showsStatus));
  const pageKey = current.page + subjectOf(current);
  useKeyboard(pageKey);
  // A dialog belongs to the page that opened it.
  useLayoutEffect(() => closeDialog, [pageKey]);
  return (
    <div class={useStore(outage) ? "shell stale" : "shell"}>
      <button type="button" class="button skip" onClick={focusHeading}>
        Skip to the content
      </button>
      <Sidebar page={current.page} session={session} status={status} />
      <main>
        <OutageBanner />
        <Page key={pageKey} current={current} status={status} />
      </main>
      <DialogHost />
      <Toasts />
    </div>
  );
}
