import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { clock, NONE } from "../lib/format";
import { useStore } from "../lib/store";
import { theme } from "../lib/theme";
import { chartOptions, HEIGHT } from "./options";

export interface ChartProps {
  title: string;
  times: number[];
  series: [label: string, values: (number | null)[]][];
  format: (value: number) => string;
  tick: (value: number) => string;
  steps?: number[];
}

/** A line chart whose legend shows the latest values, or those under the pointer. */
export function Chart({ title, times, series, format, tick, steps }: ChartProps) {
  const frame = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [hovered, setHovered] = useState<number | null>(null);
  // A secondary series that is always zero would only hide the axis and the first series.
  const drawn = series.map(([, values], index) =>
    index === 0 || values.some(Boolean) ? values : values.map(() => null),
  );
  const data: uPlot.AlignedData = [times, ...drawn];
  const currentTheme = useStore(theme);

  // Only a new theme requires a new chart.
  useEffect(() => {
    const element = frame.current;
    if (!element?.parentElement) return;
    // A canvas cannot use CSS variables, so the colors are taken from the legend and the frame.
    const colors = [...element.parentElement.querySelectorAll(".swatch")].map(
      (swatch) => getComputedStyle(swatch).color,
    );
    const { color: text, borderTopColor: grid, fontFamily: font } = getComputedStyle(element);
    const chart = new uPlot(
      chartOptions({ colors, text, grid, font, tick, steps }, element.clientWidth, setHovered),
      data,
      element,
    );
    plot.current = chart;
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [currentTheme]);
  // The times are replaced together with the values.
  useEffect(() => plot.current?.setData(data), [times]);

  const index = hovered ?? times.length - 1;
  return (
    <div class="chart">
      <ul class="legend">
        {series.map(([label, values], position) => (
          <li key={label}>
            <span class={`swatch series-${position}`} />
            {label} <b>{values[index] == null ? NONE : format(values[index])}</b>
          </li>
        ))}
      </ul>
      {hovered !== null && <span class="chart-time">{clock(times[index] ?? 0)}</span>}
      <div class="plot" ref={frame} role="img" aria-label={`Chart: ${title}`} />
    </div>
  );
}
