import { useMemo } from "preact/hooks";
import type { Polled } from "../lib/poll";
import { Loaded, Panel } from "../ui/Panel";
import { Empty } from "../ui/parts";
import { Chart, type ChartProps } from "./Chart";

export type ChartData = Omit<ChartProps, "title">;

export function sampleTimes(history: { start_ms: number; step_seconds: number }, samples: number): number[] {
  return Array.from(
    { length: samples },
    (_, index) => history.start_ms + index * history.step_seconds * 1000,
  );
}

interface Props<T> {
  source: Polled<T>;
  titles: string[];
  /** Returns the data of each chart, in the order of the titles. */
  charts: (history: T) => ChartData[];
}

/** Shows several charts of one history side by side. */
export function ChartPanels<T>({ source, titles, charts }: Props<T>) {
  const all = useMemo(() => (source.data ? charts(source.data) : []), [source.data]);
  return (
    <div class="columns">
      {titles.map((title, index) => {
        const chart = all[index];
        return (
          <Panel key={title} title={title} source={source}>
            <Loaded source={source}>
              {() =>
                chart && chart.times.length > 1 ? (
                  <Chart title={title} {...chart} />
                ) : (
                  <Empty icon="info" title="No history yet">
                    The chart appears after the first two samples.
                  </Empty>
                )
              }
            </Loaded>
          </Panel>
        );
      })}
    </div>
  );
}
