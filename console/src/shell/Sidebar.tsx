import { admin } from "../api/admin";
import { login } from "../api/login";
import { outage } from "../api/node";
import { signOut } from "../api/session";
import type { ClusterStatus, Session } from "../api/types";
import { count } from "../lib/format";
import { isStale, type Polled, SLOW_MS, usePoll } from "../lib/poll";
import type { Route } from "../lib/routes";
import { useStore } from "../lib/store";
import { theme, toggleTheme } from "../lib/theme";
import { verdictOf } from "../pages/cluster/status";
import { Button } from "../ui/Button";
import { Icon, type IconName } from "../ui/Icon";
import { Badge } from "../ui/parts";
import { Text } from "../ui/Text";

const LINKS: [label: string, href: string, icon: IconName, pages: Route["page"][]][] = [
  ["Overview", "#/", "overview", ["overview"]],
  ["Queues", "#/queues", "queue", ["queues", "queue"]],
  ["Topics", "#/topics", "topic", ["topics", "topic"]],
  ["Functions", "#/functions", "function", ["functions", "function"]],
  ["Schedules", "#/schedules", "schedule", ["schedules"]],
  ["Cluster", "#/cluster", "cluster", ["cluster"]],
];

function Totals() {
  const source = usePoll((signal) => admin.queues({ limit: 1 }, signal), SLOW_MS);
  const { data } = source;
  if (!data?.totals || isStale(source)) return null;
  const { visible, in_flight, delayed } = data.totals;
  const totals = { Visible: visible, "In flight": in_flight, Delayed: delayed };
  return (
    <dl class="totals">
      {Object.entries(totals).map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{count(value)}</dd>
        </div>
      ))}
      <div>
        <dt>Queues with problems</dt>
        <dd>{data.problem_count ? <Badge tone="warning">{count(data.problem_count)}</Badge> : 0}</dd>
      </div>
    </dl>
  );
}

function Account({ session }: { session: Session }) {
  if (useStore(login)) {
    const arn = session.caller?.arn ?? "Signed in";
    return (
      <>
        <span class="who" title={arn}>
          <Text value={arn.replace(/.*:(user\/)?/, "")} />
        </span>
        <Button icon="exit" kind="quiet" label="Sign out" onClick={signOut} />
      </>
    );
  }
  return session.authentication === "prepared" ? (
    <a class="who" href="#/sign-in">
      Sign in
    </a>
  ) : (
    <span class="who anonymous">Authentication is off</span>
  );
}

export function Sidebar({
  page,
  session,
  status,
}: {
  page: Route["page"];
  session: Session;
  status: Polled<ClusterStatus>;
}) {
  const isDark = useStore(theme) === "dark";
  const [verdict, tone] = verdictOf(status.data, useStore(outage), status.error?.isOutage);
  return (
    <header class="sidebar">
      <a class="brand" href="#/">
        <img src="icon.svg" alt="" width="24" height="24" />
        Squorum
      </a>
      <nav aria-label="Main">
        {LINKS.map(([label, href, icon, pages]) => (
          <a key={label} href={href} aria-current={pages.includes(page) ? "page" : undefined}>
            <Icon name={icon} />
            {label}
          </a>
        ))}
      </nav>
      {page !== "overview" && <Totals />}
      <div class="node">
        {verdict && <span class={`state ${tone}`}>{verdict}</span>}
        <small>
          <Text value={session.node_name ?? ""} /> · {session.version}
        </small>
      </div>
      <div class="account">
        <Account session={session} />
        <Button
          icon={isDark ? "sun" : "moon"}
          kind="quiet"
          label={`Switch to the ${isDark ? "light" : "dark"} theme`}
          onClick={toggleTheme}
        />
      </div>
    </header>
  );
}
