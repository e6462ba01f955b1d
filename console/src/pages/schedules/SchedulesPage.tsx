import { session } from "../../api/session";
import type { ScheduleSummary } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { plural } from "../../lib/format";
import { navigate, replaceRoute } from "../../lib/navigation";
import { isStale, usePoll } from "../../lib/poll";
import { DEFAULT_SCOPE } from "../../lib/resource";
import { href, type Params } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Field, SearchBox, Segments, useForm } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { ArnLink, Empty, PageHeader } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Moment, Text } from "../../ui/Text";
import { loadPage } from "./requests";
import { Outcome, ScheduleDialog, State } from "./ScheduleDialog";

/** Each refresh counts the schedules of all listed groups, so a slow one is repeated less often. */
const pauseAfter = (tookMs = 0) => Math.min(30_000, Math.max(5000, 30 * tookMs));

const OUTCOMES: [string, string][] = [
  ["", "Any outcome"],
  ["failing", "Failing"],
  ["enqueued", "Enqueued"],
];
const STATES: [string, string][] = [
  ["", "Any state"],
  ["enabled", "Enabled"],
  ["disabled", "Disabled"],
  ["completed", "Completed"],
];

const columns = (isStale: boolean): Column<ScheduleSummary>[] => [
  {
    title: "Schedule",
    cell: (schedule) => (
      <button
        type="button"
        class="name"
        aria-haspopup="dialog"
        onClick={() => openDialog(<ScheduleDialog listed={schedule} />)}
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
  { title: "Target", class: "group widest", cell: ({ target }) => <ArnLink arn={target} /> },
  { title: "State", cell: (schedule) => <State schedule={schedule} isStale={isStale} /> },
  { title: "Next run", class: "number wide", cell: ({ next_run_at_ms }) => <Moment ms={next_run_at_ms} /> },
  { title: "Last run", cell: (schedule) => <Outcome schedule={schedule} isStale={isStale} /> },
];

function ScopeDialog({ params }: { params: Params }) {
  const { group = "", region = DEFAULT_SCOPE.region, account = "" } = params;
  const [values, bind] = useForm({ group, region, account });
  const apply = async () => {
    if (!/^(\d{12})?$/.test(values.account)) throw new FieldError("Account", "Enter 12 digits.");
    navigate(href("schedules", { ...params, ...values, group: values.group.trim(), after: "" }));
  };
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

function NoSchedules({ isFiltered, outcome }: { isFiltered: boolean; outcome: string }) {
  if (isFiltered)
    return (
      <Empty icon="search" title="No schedule matches">
        {outcome === "failing" &&
          "Lost runs remain a problem for an hour, even if they were only skipped, or their schedule has recovered or has been deleted."}
      </Empty>
    );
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
  const source = usePoll(
    (signal) => loadPage(params, signal),
    (page) => pauseAfter(page?.tookMs),
    href("", params),
  );
  const {
    account,
    region = DEFAULT_SCOPE.region,
    group,
    search = "",
    state = "",
    outcome = "",
    after,
  } = params;
  const total = source.data?.total;
  const filter = (change: Params) => replaceRoute(href("schedules", { ...params, ...change, after: "" }));
  const isFiltered = Boolean(search || state || outcome);
  const next = source.data?.next ?? undefined;
  const pageAfter = (after?: string) => () => navigate(href("schedules", { ...params, after }));
  return (
    <>
      <PageHeader
        title="Schedules"
        badges={<Stale source={source} />}
        detail={<Text value={[group ?? "All groups", account, region].filter(Boolean).join(" · ")} />}
      >
        <Button icon="sliders" onClick={() => openDialog(<ScopeDialog params={params} />)}>
          Group and region
        </Button>
      </PageHeader>
      <div class="panel">
        <div class="toolbar">
          <SearchBox label="Search schedules" value={search} onChange={(search) => filter({ search })} />
          <Segments
            label="Outcome"
            options={OUTCOMES}
            value={outcome}
            onChange={(outcome) => filter({ outcome })}
          />
          <Segments label="State" options={STATES} value={state} onChange={(state) => filter({ state })} />
          {total && (
            <span class="muted end">
              {!total.is_exact && "At least "}
              {plural(total.count, isFiltered ? "matching schedule" : "schedule")}
            </span>
          )}
        </div>
        <Loaded source={source}>
          {({ schedules }) =>
            schedules.length ? (
              <Table
                label="Schedules"
                columns={columns(isStale(source))}
                rows={schedules}
                rowKey={({ arn }) => arn}
              />
            ) : next || after ? (
              <Empty icon="search" title="No schedules on this page" />
            ) : (
              <NoSchedules outcome={outcome} isFiltered={isFiltered || Boolean(group)} />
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
