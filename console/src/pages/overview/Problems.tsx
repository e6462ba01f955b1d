import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { ProblemList } from "../../api/types";
import { count, plural, sentence } from "../../lib/format";
import { FAST_MS, type Polled, usePoll } from "../../lib/poll";
import { useSteadyOrder } from "../../lib/steadyOrder";
import { Button } from "../../ui/Button";
import { Icon } from "../../ui/Icon";
import { Loaded, Stale } from "../../ui/Panel";
import { IncidentRow } from "../problems/IncidentRow";
import { isCritical, mergeProblems, problemsOf } from "../problems/incidents";

const FEW = 10;
const LOADED_MAX = 100;

/** A user who may see only some queues cannot read `/problems`, but can read those queues' problems. */
async function problemsOfQueues(limit: number, signal: AbortSignal): Promise<ProblemList> {
  const list = await admin.queues({ problems: true, limit }, signal);
  const problems = list.queues.flatMap(problemsOf);
  const unlisted = Math.max(0, list.problem_count - list.queues.length);
  return { problems, problem_count: problems.length + unlisted, stale: list.stale };
}

interface ListProps {
  source: Polled<ProblemList>;
  list: ProblemList;
  isRestricted: boolean;
}

function Incidents({ source, list, isRestricted }: ListProps) {
  const [isLong, setLong] = useState(false);
  const incidents = mergeProblems(list.problems);
  const [rows, holdOrder] = useSteadyOrder(
    isLong ? incidents : incidents.slice(0, FEW),
    String(isLong),
    ([{ resource }]) => resource,
  );
  // The problems that were not loaded may or may not be related to the others.
  const isComplete = list.problem_count <= list.problems.length;
  const critical = incidents.filter(isCritical).length;
  const tone = source.staleness ? "info" : critical ? "critical" : incidents.length ? "warning" : "good";
  const total = isComplete ? incidents.length : list.problem_count;
  return (
    <>
      <div class={`verdict ${tone}`}>
        <Icon name={tone} />
        <h2>
          {total
            ? plural(total, "problem")
            : source.staleness
              ? "Problems cannot be ruled out"
              : "No problems"}
        </h2>
        <p class="muted">
          {source.staleness && `${sentence(source.staleness)} `}
          {total === 0 &&
            !source.staleness &&
            (isRestricted
              ? "The queues that you may see are keeping up."
              : "Every queue, subscription and function is keeping up.")}
          {critical > 0 && isComplete && `${count(critical)} critical`}
        </p>
        <Stale source={source} />
      </div>
      <div {...holdOrder}>
        <ul class="incidents">
          {rows.map((incident) => (
            <IncidentRow key={incident[0].resource} incident={incident} />
          ))}
        </ul>
      </div>
      {(incidents.length > FEW && !isLong) || !isComplete ? (
        <div class="panel-footer">
          <span>Showing the worst {rows.length}</span>
          {isLong || incidents.length <= FEW ? (
            <a href="#/queues?problems=true">View all queues with problems</a>
          ) : (
            <Button onClick={() => setLong(true)}>Show more</Button>
          )}
        </div>
      ) : null}
    </>
  );
}

export function Problems({ isRestricted }: { isRestricted: boolean }) {
  const load = isRestricted ? problemsOfQueues : admin.problems;
  const source = usePoll((signal) => load(LOADED_MAX, signal), FAST_MS, String(isRestricted));
  return (
    <section class="panel" aria-label="Problems">
      <Loaded source={source}>
        {(list) => <Incidents source={source} list={list} isRestricted={isRestricted} />}
      </Loaded>
    </section>
  );
}
