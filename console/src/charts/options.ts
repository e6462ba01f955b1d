import uPlot from "uplot";
import { timeOfDay } from "../lib/format";

export interface Look {
  colors: string[];
  text: string;
  grid: string;
  font: string;
  tick: (value: number) => string;
  /** The allowed distances between ticks on the vertical axis. */
  steps?: number[];
}

export const HEIGHT = 168;

const translucent = (rgb: string, alpha: number) => rgb.replace("rgb(", "rgba(").replace(")", `, ${alpha})`);

const TIME_STEPS = [10, 30, 60, 120, 300, 600, 900, 1800].map((seconds) => seconds * 1000);

/** A label is left out if the right edge would cut it off. */
const timeLabels: uPlot.Axis.DynamicValues = (plot, ticks, _axis, _space, step) => {
  const width = plot.bbox.width / uPlot.pxRatio;
  return ticks.map((ms) =>
    plot.valToPos(ms, "x") > width - 10 ? "" : timeOfDay(ms).slice(0, step < 60_000 ? 8 : 5),
  );
};

export function chartOptions(
  look: Look,
  width: number,
  onHover: (index: number | null) => void,
): uPlot.Options {
  const axis = { stroke: look.text, font: `11px ${look.font}`, ticks: { show: false } };
  return {
    width,
    height: HEIGHT,
    ms: 1,
    padding: [10, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 7 }, sync: { key: "history" } },
    scales: {
      y: { range: (_plot, _min, max) => [0, max > 0 ? (uPlot.rangeNum(0, max, 0.1, true)[1] ?? max) : 1] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        space: 64,
        incrs: TIME_STEPS,
        grid: { show: false },
        values: timeLabels,
      },
      {
        ...axis,
        size: 52,
        space: 28,
        incrs: look.steps,
        grid: { stroke: look.grid, width: 1 },
        values: (_plot, ticks) => ticks.map(look.tick),
      },
    ],
    series: [
      {},
      ...look.colors.map((stroke, index) => ({
        stroke,
        width: 1.5,
        points: { show: false },
        fill: index === 0 ? translucent(stroke, 0.09) : undefined,
      })),
    ],
    hooks: { setCursor: [(plot) => onHover(plot.cursor.idx ?? null)] },
  };
}
