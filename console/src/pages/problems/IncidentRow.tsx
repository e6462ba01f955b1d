import { useState } from "preact/hooks";
import { now } from "../../api/clock";
import { capitalize, dateTime, duration } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { ArnLink, Badge } from "../../ui/parts";
import { Text } from "../../ui/Text";
import { type Incident, isCritical } from "./incidents";
import { Problem } from "./Problem";
import { Steps, stepsOf } from "./steps";

/** One line with the most serious of some related problems. It opens to show all of them in full. */
export function IncidentRow({ incident }: { incident: Incident }) {
  const [isOpen, setOpen] = useState(false);
  const [worst, ...related] = incident;
  const tone = isCritical(incident) ? "critical" : "warning";
  const sinceMs = Math.min(...incident.map(({ since_ms }) => since_ms));
  // Dead letters record what failed, so they are the quickest way to the cause of the other problems.
  const held = incident.find((problem) => problem.kind === "holds-dead-letters");
  const first = worst.kind === "paused" ? worst : (held ?? worst);
  const [step] = [first, ...incident].flatMap(stepsOf);
  return (
    <li class="incident">
      <div class={`incident-line ${tone}`}>
        <button type="button" class="incident-title" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          <Icon name="right" />
          <span class="severity">
            <Icon name={tone} />
          </span>
          <b>{capitalize(worst.title)}</b>
          <span class="unseen"> ({tone})</span>
          {related.length > 0 && (
            <Badge>
              +{related.length}
              <span class="unseen"> related</span>
            </Badge>
          )}
        </button>
        <ArnLink arn={worst.resource} />
        <span class="muted clipped widest">
          <Text value={worst.cause} />
        </span>
        <time
          class="muted number"
          dateTime={new Date(sinceMs).toISOString()}
          title={`Since ${dateTime(sinceMs)}`}
        >
          {duration((now() - sinceMs) / 1000)}
        </time>
        <Steps steps={step ? [step] : []} />
      </div>
      {isOpen && (
        <ul>
          {incident.map((problem) => (
            <Problem
              key={problem.resource + problem.kind}
              problem={problem}
              steps={stepsOf(problem).filter(({ label }) => label !== step?.label)}
            />
          ))}
        </ul>
      )}
    </li>
  );
}
