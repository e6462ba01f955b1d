// Panels, and the loading, error, denied and stale states of the data in them.
// A missing permission therefore causes an error only in the panel or action that needs it.
import type { ComponentChildren } from "preact";
import type { ApiError } from "../api/errors";
import { UNREACHABLE } from "../api/node";
import { clock, sentence } from "../lib/format";
import { isStale, type Polled, refreshAll } from "../lib/poll";
import { Button } from "./Button";
import { Badge, Empty } from "./parts";
import { Prose } from "./Text";

interface Props {
  title: string;
  note?: ComponentChildren;
  actions?: ComponentChildren;
  source?: Polled<unknown>;
  children: ComponentChildren;
}

export function Panel({ title, note, actions, source, children }: Props) {
  return (
    <section class={source && isStale(source) ? "panel stale" : "panel"} aria-label={title}>
      <div class="panel-header">
        <h2>{title}</h2>
        {note && <span class="muted">{note}</span>}
        {source && <Stale source={source} />}
        {actions && <div class="actions">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

export function Stale({ source }: { source: Polled<unknown> }) {
  const { staleness, error, loadedAtMs } = source;
  if (!staleness || !loadedAtMs) return null;
  // If the node responds but cannot confirm its data, the age of the data is unknown.
  const isAgeKnown = error || staleness === UNREACHABLE;
  return (
    <span title={sentence(staleness)}>
      <Badge tone="warning">Stale{isAgeKnown && ` since ${clock(loadedAtMs)}`}</Badge>
    </span>
  );
}

export function Failure({ error, onRetry = refreshAll }: { error: ApiError; onRetry?: () => void }) {
  const title = error.isDenied
    ? "Permission denied"
    : error.status === 404
      ? "Not found"
      : error.isOutage
        ? "Unavailable"
        : "The request failed";
  return (
    <Empty icon={error.isDenied ? "lock" : "warning"} title={title}>
      <p>
        <Prose value={sentence(error.message)} />
      </p>
      {!error.isDenied && error.status !== 404 && (
        <Button icon="refresh" onClick={onRetry}>
          Try again
        </Button>
      )}
    </Empty>
  );
}

export function Skeleton() {
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

export function Loaded<T>({
  source,
  children,
}: {
  source: Polled<T>;
  children: (data: T) => ComponentChildren;
}) {
  if (source.data !== undefined) return <>{children(source.data)}</>;
  return source.error ? <Failure error={source.error} /> : <Skeleton />;
}
