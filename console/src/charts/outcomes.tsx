// The rates and charts of a topic or a function.
import type { OutcomeHistory, Outcomes } from "../api/types";
import { compact, perSecond, rate } from "../lib/format";
import { SLOW_MS, usePoll } from "../lib/poll";
import type { Stat, Tone } from "../ui/parts";
import { type ChartData, ChartPanels, sampleTimes } from "./ChartPanels";

export type Outcome = keyof Outcomes;

/** The outcomes that have a tone are failures. */
const OUTCOMES: Record<Outcome, { label: string; color: string; tone?: Tone }> = {
  published: { label: "Published", color: "series-0" },
  delivered: { label: "Delivered", color: "series-1" },
  filtered: { label: "Filtered", color: "series-quiet" },
  failed: { label: "Failed", color: "series-2", tone: "warning" },
  dead_letters: { label: "Dead-lettered", color: "series-3", tone: "warning" },
  dropped: { label: "Dropped", color: "series-critical", tone: "critical" },
};

export function outcomeStats(shown: Outcome[], lastMinute: Outcomes): Stat[] {
  return shown.map((outcome) => {
    const { label, tone } = OUTCOMES[outcome];
    return [label, perSecond(lastMinute[outcome]), "/s", lastMinute[outcome] ? tone : undefined];
  });
}

interface Props {
  shown: Outcome[];
  load: (signal: AbortSignal) => Promise<OutcomeHistory>;
}

/** Failures have their own chart, because they would be invisible beside a thousand successes. */
export function OutcomeCharts({ shown, load }: Props) {
  const source = usePoll(load, SLOW_MS);
  const charts = (history: OutcomeHistory) =>
    [false, true].map(
      (isFailure): ChartData => ({
        times: sampleTimes(history, history.delivered.length),
        format: rate,
        tick: compact,
        series: shown
          .filter((outcome) => Boolean(OUTCOMES[outcome].tone) === isFailure)
          .map((outcome) => [
            OUTCOMES[outcome].label,
            history[outcome].map((value) => value / history.step_seconds),
            OUTCOMES[outcome].color,
          ]),
      }),
    );
  return (
    <ChartPanels source={source} titles={["Messages per second", "Failures per second"]} charts={charts} />
  );
}
