// The rates and charts of a topic or a function.
import type { OutcomeHistory, Outcomes } from "../api/types";
import { compact, perSecond, rate } from "../lib/format";
import { SLOW_MS, usePoll } from "../lib/poll";
import type { Stat, Tone } from "../ui/parts";
import { type ChartData, ChartPanels, sampleTimes } from "./ChartPanels";

export type Outcome = keyof Outcomes;

const TITLES = ["Messages per second", "Failures per second"];
const SAMPLES_MIN = 30;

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

/** The node pads a history to a whole hour, which would squeeze recent activity into a corner. */
function firstShown(history: OutcomeHistory, shown: Outcome[]): number {
  const active = history.delivered.findIndex((_, index) => shown.some((outcome) => history[outcome][index]));
  return Math.max(0, Math.min(active - 1, history.delivered.length - SAMPLES_MIN));
}

/** Failures have their own chart, because they would be invisible beside a thousand successes. */
function chartsOf(history: OutcomeHistory, shown: Outcome[]): ChartData[] {
  const first = firstShown(history, shown);
  return [false, true].map((isFailure) => ({
    times: sampleTimes(history, history.delivered.length).slice(first),
    format: rate,
    tick: compact,
    series: shown
      .filter((outcome) => Boolean(OUTCOMES[outcome].tone) === isFailure)
      .map((outcome) => [
        OUTCOMES[outcome].label,
        history[outcome].slice(first).map((value) => value / history.step_seconds),
        OUTCOMES[outcome].color,
      ]),
  }));
}

export function OutcomeCharts({ shown, load }: Props) {
  const source = usePoll(load, SLOW_MS);
  return <ChartPanels source={source} titles={TITLES} charts={(history) => chartsOf(history, shown)} />;
}
