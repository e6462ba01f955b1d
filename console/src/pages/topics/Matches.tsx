import type { SubscriptionMatch } from "../../api/types";
import { count, plural } from "../../lib/format";
import { ArnLink, Badge, type Tone } from "../../ui/parts";

const MATCHES_SHOWN = 100;

const FAILURES = {
  no_queue: "the queue does not exist",
  forbidden: "the queue's policy denies it",
  no_key: "the queue's key is unavailable",
  failing: "the endpoint is failing",
  idle: "the endpoint cannot be called",
};

function verdictOf({ matches, problem }: SubscriptionMatch): [label: string, tone?: Tone] {
  if (problem === "unconfirmed") return ["unconfirmed", "warning"];
  if (!matches) return ["filtered out"];
  return problem ? [`matches, but ${FAILURES[problem]}`, "critical"] : ["matches", "good"];
}

const isFailing = ({ matches, problem }: SubscriptionMatch) => Boolean(matches && problem);
const rankOf = (row: SubscriptionMatch) => Number(isFailing(row)) + Number(row.matches);

export function Matches({ subscriptions }: { subscriptions: SubscriptionMatch[] }) {
  const sorted = subscriptions.toSorted((a, b) => rankOf(b) - rankOf(a));
  const failing = sorted.filter(isFailing).length;
  return (
    <div>
      <p class="caption">
        The message matches {count(sorted.filter((row) => row.matches).length)} of{" "}
        {plural(sorted.length, "subscription")}
        {failing > 0 && `, but ${count(failing)} of those cannot receive it now`}.
      </p>
      <ul class="matches" aria-label="Matches">
        {sorted.slice(0, MATCHES_SHOWN).map((row) => {
          const [label, tone] = verdictOf(row);
          return (
            <li key={row.arn}>
              <ArnLink arn={row.endpoint} />
              <Badge tone={tone}>{label}</Badge>
            </li>
          );
        })}
      </ul>
    </div>
  );
}
