import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { clock, NONE, zone } from "../lib/format";
import { useStore } from "../lib/store";
import { theme } from "../lib/theme";
import { chartOptions, HEIGHT } from "./options";

export interface ChartProps {
  title: string;
  times: number[];
  /** `color` is a class that replaces the default color of the series. */
  series: [label: string, values: (number | null)[], color?: string][];
  format: (value: number) => string;
  tick: (value: number) => string;
  steps?: number[];
}

/**
 * A line chart whose legend shows the values under the pointer. It shows no current values, because its
 * last sample would contradict the page's figures, which are newer and cover a whole minute.
 */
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

  const show = (value?: number | null) => (value == null ? NONE : format(value));
  return (
    <div class="chart">
      <ul class="legend">
        {series.map(([label, values, color], position) => (
          <li key={label}>
            <span class={`swatch ${color ?? `series-${position}`}`} />
            {label} {hovered !== null && <b>{show(values[hovered])}</b>}
          </li>
        ))}
      </ul>
      <span class="chart-time">
        {hovered === null ? zone(times.at(-1) ?? 0) : clock(times[hovered] ?? 0)}
      </span>
      <div class="plot" ref={frame} role="img" aria-label={`Chart: ${title}`} />
    </div>
  );
}
