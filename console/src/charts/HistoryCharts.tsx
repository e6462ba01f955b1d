import type { History } from "../api/types";
import { compact, count, duration, rate } from "../lib/format";
import type { Polled } from "../lib/poll";
import { type ChartData, ChartPanels, sampleTimes } from "./ChartPanels";

const WHOLE_STEPS = Array.from({ length: 10 }, (_, power) =>
  [1, 2, 5].map((step) => step * 10 ** power),
).flat();
const AGE_STEPS = [
  1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200, 86_400, 172_800, 604_800,
];
const TITLES = ["Depth", "Messages per second", "Age of the oldest message"];

function charts(history: History): ChartData[] {
  const times = sampleTimes(history, history.visible.length);
  const perSecond = (values: (number | null)[]) =>
    values.map((value) => (value === null ? null : value / history.step_seconds));
  return [
    {
      times,
      format: count,
      tick: compact,
      steps: WHOLE_STEPS,
      series: [
        ["Visible", history.visible],
        ["In flight", history.in_flight],
        ["Delayed", history.delayed],
      ],
    },
    {
      times,
      format: rate,
      tick: compact,
      series: [
        ["Sent", perSecond(history.sent)],
        ["Received", perSecond(history.received)],
        ["Deleted", perSecond(history.deleted)],
      ],
    },
    {
      times,
      format: duration,
      tick: duration,
      steps: AGE_STEPS,
      series: [["Age", history.oldest_age_seconds]],
    },
  ];
}

export function HistoryCharts({ source, hasAge }: { source: Polled<History>; hasAge?: boolean }) {
  return <ChartPanels source={source} titles={TITLES.slice(0, hasAge ? 3 : 2)} charts={charts} />;
}
