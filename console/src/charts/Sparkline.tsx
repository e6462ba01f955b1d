import { count } from "../lib/format";

const WIDTH = 96;
const HEIGHT = 22;

/** Draws a queue's depth from zero upwards. Missing samples are left as gaps. */
export function Sparkline({ values }: { values: (number | null)[] }) {
  const known = values.filter((value) => value !== null);
  const peak = Math.max(0, ...known);
  const points = known.length < 2 ? [known[0] ?? 0, known[0] ?? 0] : values;
  const runs: [number, number][][] = [];
  for (const [index, value] of points.entries()) {
    if (value === null) continue;
    if (points[index - 1] == null) runs.push([]);
    runs
      .at(-1)
      ?.push([
        1 + (index * (WIDTH - 2)) / (points.length - 1),
        HEIGHT - 1 - (value / (peak || 1)) * (HEIGHT - 3),
      ]);
  }
  const line = (run: [number, number][]) =>
    `M${run.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L")}`;
  return (
    <svg
      class={`sparkline ${peak ? "" : "idle"}`}
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role="img"
      aria-label={`Peak depth ${count(peak)}`}
    >
      <path class="area" d={runs.map((run) => `${line(run)}V${HEIGHT}H${run[0]?.[0]}z`).join("")} />
      <path class="line" d={runs.map((run) => `${line(run)}h0`).join("")} />
    </svg>
  );
}
