"""Draws the send rate into a growing backlog, and the ratios to the better peer, as an SVG image.

The image has an opaque background, so it is legible on both light and dark pages.
"""

import math
from html import escape
from statistics import median

from comparison import ratios
from comparison.metrics import RATE
from comparison.results import Results
from comparison.systems import SYSTEMS
from comparison.workloads import BACKLOG, FIXED_RATE

WIDTH, MARGIN = 800, 24
PLOT_LEFT, PLOT_RIGHT, PLOT_HEIGHT = 84, 764, 220
BAR_LEFT, BAR_RIGHT, BAR_PITCH = 220, 710, 26
INK, MUTED, GRID = "#1f2328", "#59636e", "#d8dee4"
# These colors are from the Okabe-Ito palette, which is designed for color-blind readers.
COLORS = {
    "squorum": "#0072b2",
    "nats": "#009e73",
    "rabbitmq": "#d55e00",
    "squorum-baseline": "#cc79a7",
}


class Canvas:
    """An image that grows downwards as panels are added."""

    def __init__(self) -> None:
        self.elements: list[str] = []
        self.height = 0

    def panel(self, title: str, subtitle: str, height: int) -> int:
        """Adds a heading, reserves space below it and returns the top of that space."""
        self.text(MARGIN, self.height + 32, title, 'font-size="16" font-weight="600"')
        self.text(MARGIN, self.height + 52, subtitle, f'fill="{MUTED}"')
        top = self.height + 68
        self.height = top + height
        return top

    def text(self, x: float, y: float, text: str, attributes: str = "") -> None:
        self.elements.append(f'<text x="{x:.1f}" y="{y:.1f}" {attributes}>{escape(text)}</text>')

    def line(self, points: list[tuple[float, float]], color: str, width: float = 1) -> None:
        coordinates = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        self.elements.append(
            f'<polyline points="{coordinates}" fill="none" stroke="{color}" stroke-width="{width}"/>'
        )

    def svg(self) -> str:
        height = self.height + 8
        header = (
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
            f'viewBox="0 0 {WIDTH} {height}" role="img" font-family="system-ui, sans-serif" '
            f'font-size="13" fill="{INK}" stroke-linejoin="round">\n'
            "<title>Squorum compared with NATS JetStream and RabbitMQ</title>\n"
            '<rect width="100%" height="100%" rx="8" fill="#fff"/>'
        )
        return "\n".join([header, *self.elements, "</svg>\n"])


def render(results: Results) -> str:
    """Raises `ValueError` if the results contain nothing to draw."""
    canvas = Canvas()
    if timelines := median_timelines(results):
        draw_timelines(canvas, timelines)
    compared = list(ratios.to_better_peer(results))
    if rates := {r.workload.title: r.values for r in compared if r.metric == RATE}:
        draw_ratios(canvas, "Throughput relative to the better peer", "Higher", rates)
    if costs := {
        ratios.METRIC_TITLES[r.metric]: r.values for r in compared if r.workload is FIXED_RATE
    }:
        title = "Latency and CPU at 500 messages/s, relative to the better peer"
        draw_ratios(canvas, title, "Lower", costs)
    if not canvas.elements:
        raise ValueError("a chart requires the backlog workload, or results for Squorum and a peer")
    return canvas.svg()


def median_timelines(results: Results) -> dict[str, list[int]]:
    """Returns each system's median round. Averaging the rounds would hide stalls."""
    timelines = {}
    for system in COLORS:
        rounds = sorted(results.select(BACKLOG.name, system), key=lambda m: m.metrics[RATE])
        if rounds:
            timelines[system] = rounds[(len(rounds) - 1) // 2].report["timeline"]["sent"]
    return timelines


def draw_timelines(canvas: Canvas, timelines: dict[str, list[int]]) -> None:
    subtitle = (
        "Messages per second, 1 KiB in batches of 10. Each line is the system's median round."
    )
    top = canvas.panel("Sending into a growing backlog", subtitle, PLOT_HEIGHT + 60)
    bottom = top + 30 + PLOT_HEIGHT
    rate_ticks = ticks(max(max(rates) for rates in timelines.values()))
    time_ticks = ticks(max(len(rates) for rates in timelines.values()))

    def point(second: int, rate: int) -> tuple[float, float]:
        x = PLOT_LEFT + (PLOT_RIGHT - PLOT_LEFT) * second / time_ticks[-1]
        return x, bottom - PLOT_HEIGHT * rate / rate_ticks[-1]

    for rate in rate_ticks:
        x, y = point(0, rate)
        canvas.line([(x, y), (PLOT_RIGHT, y)], GRID)
        canvas.text(x - 8, y + 4, f"{rate:,}", 'text-anchor="end"')
    for second in time_ticks:
        x, y = point(second, 0)
        canvas.text(x, y + 20, f"{second} s", 'text-anchor="middle"')
    for index, (system, rates) in enumerate(timelines.items()):
        canvas.line([point(*entry) for entry in enumerate(rates, start=1)], COLORS[system], 2)
        x = PLOT_LEFT + 130 * index
        canvas.line([(x, top + 8), (x + 22, top + 8)], COLORS[system], 4)
        canvas.text(x + 28, top + 12, SYSTEMS[system].title)


def draw_ratios(canvas: Canvas, title: str, better: str, bars: dict[str, list[float]]) -> None:
    subtitle = (
        f"{better} is better. Bars show the median of the rounds, and whiskers show the range."
    )
    top = canvas.panel(title, subtitle, BAR_PITCH * len(bars) + 28)
    bottom = top + BAR_PITCH * len(bars)
    scale = (BAR_RIGHT - BAR_LEFT) / max(1.0, *(max(values) for values in bars.values()))
    for index, (label, values) in enumerate(bars.items()):
        y = top + BAR_PITCH * (index + 0.5)
        low, middle, high = (
            BAR_LEFT + scale * v for v in (min(values), median(values), max(values))
        )
        canvas.text(BAR_LEFT - 10, y + 4, label, 'text-anchor="end"')
        canvas.line([(BAR_LEFT, y), (middle, y)], "#56b4e9", 16)
        canvas.line([(low, y), (high, y)], INK)
        for x in (low, high):
            canvas.line([(x, y - 4), (x, y + 4)], INK)
        value = f"{median(values):.2f}×"
        canvas.text(WIDTH - MARGIN, y + 4, value, 'text-anchor="end" font-weight="600"')
    parity = BAR_LEFT + scale
    canvas.line([(parity, top - 2), (parity, bottom + 2)], MUTED, 1.5)
    canvas.text(parity, bottom + 18, "better peer = 1", f'text-anchor="middle" fill="{MUTED}"')


def ticks(maximum: int) -> range:
    """Returns at most seven round, evenly spaced numbers that cover zero to `maximum`."""
    maximum = max(maximum, 1)
    magnitude = 10 ** max(0, math.floor(math.log10(maximum / 6)))
    step = next(f * magnitude for f in (1, 2, 5, 10) if 6 * f * magnitude >= maximum)
    return range(0, maximum + step, step)
