import { admin } from "../../api/admin";
import { session } from "../../api/session";
import type { ScheduleSummary } from "../../api/types";
import { navigate, replaceRoute } from "../../lib/navigation";
import { usePoll } from "../../lib/poll";
import { DEFAULT_SCOPE } from "../../lib/resource";
import { href, type Params } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Field, SearchBox, useForm } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { ArnLink, Empty, PageHeader } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Moment, Text } from "../../ui/Text";
import { Outcome, ScheduleDialog, State } from "./ScheduleDialog";

const PAGE_SIZE = 50;
const REQUESTS_MAX = 10;
/** Each refresh reads from the leaders of all listed groups. */
const INTERVAL_MS = 5000;

/** A node limits its work for one page, so empty pages can precede the next match. */
async function loadPage({ account, region, group, prefix, after }: Params, signal: AbortSignal) {
  const query = { account, region, group, prefix: prefix?.trim(), limit: PAGE_SIZE };
  let page = await admin.schedules({ ...query, after }, signal);
  for (let requests = 1; page.next && !page.schedules.length && requests < REQUESTS_MAX; requests++)
    page = await admin.schedules({ ...query, after: page.next }, signal);
  return page;
}

const COLUMNS: Column<ScheduleSummary>[] = [
  {
    title: "Schedule",
    cell: (schedule) => (
      <button
        type="button"
        class="name"
        aria-haspopup="dialog"
        onClick={() => openDialog(<ScheduleDialog schedule={schedule} />)}
      >
        {schedule.name}
      </button>
    ),
  },
  { title: "Group", class: "group wide", cell: ({ group }) => group },
  {
    title: "Expression",
    class: "wide",
    cell: ({ expression, time_zone }) => (
      <>
        <Text value={expression} /> <small class="below">{time_zone}</small>
      </>
    ),
  },
  { title: "Target", class: "widest", cell: ({ target }) => <ArnLink arn={target} /> },
  { title: "State", cell: (schedule) => <State schedule={schedule} /> },
  { title: "Next run", class: "number wide", cell: ({ next_run_at_ms }) => <Moment ms={next_run_at_ms} /> },
  { title: "Last run", cell: (schedule) => <Outcome schedule={schedule} /> },
];

function ScopeDialog({ params }: { params: Params }) {
  const { group = "", region = DEFAULT_SCOPE.region, account = "", prefix } = params;
  const [values, bind] = useForm({ group, region, account });
  const apply = async () => navigate(href("schedules", { ...values, prefix }));
  return (
    <FormDialog title="Choose the schedules" submit="Show schedules" onSubmit={apply}>
      <Field label="Group" hint="Leave this empty to list all groups." {...bind("group")} />
      <Field label="Region" required {...bind("region")} />
      {!session.value?.caller && (
        <Field label="Account" placeholder={DEFAULT_SCOPE.account} {...bind("account")} />
      )}
    </FormDialog>
  );
}

function NoSchedules({ isFiltered }: { isFiltered: boolean }) {
  if (isFiltered) return <Empty icon="search" title="No schedule matches" />;
  return (
    <Empty icon="schedule" title="No schedules in this region">
      <p>
        A schedule sends a message to a queue or a topic at a fixed time, or repeatedly. Create one with{" "}
        <code>squorum schedule create</code>, or with the <code>CreateSchedule</code> action of the
        EventBridge Scheduler API.
      </p>
    </Empty>
  );
}

export function SchedulesPage({ params }: { params: Params }) {
  const source = usePoll((signal) => loadPage(params, signal), INTERVAL_MS, href("", params));
  const { account, region = DEFAULT_SCOPE.region, group, prefix, after } = params;
  const next = source.data?.next ?? undefined;
  const pageAfter = (after?: string) => () => navigate(href("schedules", { ...params, after }));
  return (
    <>
      <PageHeader title="Schedules" badges={<Stale source={source} />} />
      <div class="panel">
        <div class="toolbar">
          <SearchBox
            label="Name starts with"
            value={prefix ?? ""}
            onChange={(prefix) => replaceRoute(href("schedules", { ...params, prefix, after: "" }))}
          />
          <Button icon="sliders" onClick={() => openDialog(<ScopeDialog params={params} />)}>
            Group and region
          </Button>
          <span class="muted end">
            <Text value={[group ?? "All groups", account, region].filter(Boolean).join(" · ")} />
          </span>
        </div>
        <Loaded source={source}>
          {({ schedules }) =>
            schedules.length ? (
              <Table label="Schedules" columns={COLUMNS} rows={schedules} rowKey={({ arn }) => arn} />
            ) : next || after ? (
              <Empty icon="search" title="No schedules on this page" />
            ) : (
              <NoSchedules isFiltered={Boolean(prefix || group)} />
            )
          }
        </Loaded>
        {(after || next) && (
          <div class="panel-footer">
            <span>Sorted by group and name</span>
            <div class="actions">
              <Button disabled={!after} onClick={pageAfter()}>
                First page
              </Button>
              <Button icon="right" label="Next page" disabled={!next} onClick={pageAfter(next)} />
            </div>
          </div>
        )}
      </div>
    </>
  );
}
