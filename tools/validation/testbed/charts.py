"""Charts of predicted and measured curves, as SVG."""

import math
from xml.sax.saxutils import escape

WIDTH, HEIGHT = 640, 360
LEFT, RIGHT, TOP, BOTTOM = 56, 16, 84, 44
# Blue and orange, which people with any colour vision can distinguish.
PREDICTED, MEASURED, GREY = "#0072B2", "#D55E00", "#666"
STYLE = "font-family: sans-serif; font-size: 13px; fill: #222"


def largest_gap(predicted, measured):
    """A title for curves over the same times: how far their shares differ."""
    shares = {point.x: point.y for point in predicted}
    gaps = [abs(point.y - shares[point.x]) for point in measured if point.x in shares]
    if not gaps:
        return "Too few operations to compare prediction and measurement"
    return f"Prediction and measurement differ by at most {100 * max(gaps):.1f} points"


def medians(predicted, measured):
    """A title for cumulative distributions of times in seconds."""
    times = (next(point.x for point in points if point.y >= 0.5) for points in (predicted, measured))
    texts = (f"{1000 * time:.3g} ms" if time < 0.9995 else f"{time:.3g} s" for time in times)
    return "Median: {} predicted, {} measured".format(*texts)


def chart(subject, x_label, predicted, measured, finding=largest_gap, y_max=1.0):
    """Draws a share by time: the prediction as a line, the measurement as points with their 95 % intervals.

    `finding` makes the title from both curves. `subject` names the share.
    """
    x_max = max(point.x for point in [*predicted, *measured]) or 1.0
    scale, unit = (1000, "ms") if x_max < 2 else (1, "s")

    def x(value):
        return round(LEFT + value / x_max * (WIDTH - LEFT - RIGHT), 1)

    def y(value):
        return round(HEIGHT - BOTTOM - min(max(value / y_max, 0), 1) * (HEIGHT - TOP - BOTTOM), 1)

    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" style="{STYLE}">',
        f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>',
        f'<text x="{LEFT}" y="22" font-size="15" font-weight="bold">{finding(predicted, measured)}</text>',
        f'<text x="{LEFT}" y="42" fill="{GREY}">{escape(subject)}</text>',
        f'<text x="{LEFT}" y="64" fill="{PREDICTED}">— predicted</text>',
        f'<text x="{LEFT + 96}" y="64" fill="{MEASURED}">● measured</text>',
        f'<text x="{WIDTH - RIGHT}" y="{HEIGHT - 6}" text-anchor="end">{escape(x_label)} ({unit})</text>',
    ]
    for value in ticks(y_max * 100):
        at = y(value / 100)
        parts.append(f'<line x1="{LEFT}" x2="{WIDTH - RIGHT}" y1="{at}" y2="{at}" stroke="#ddd"/>')
        parts.append(f'<text x="{LEFT - 6}" y="{at + 4}" text-anchor="end" fill="{GREY}">{value:g} %</text>')
    for value in ticks(x_max * scale):
        place = f'x="{x(value / scale)}" y="{HEIGHT - BOTTOM + 18}" text-anchor="middle"'
        parts.append(f'<text {place} fill="{GREY}">{value:g}</text>')
    line = " ".join(f"{x(point.x)},{y(point.y)}" for point in predicted)
    parts.append(f'<polyline points="{line}" fill="none" stroke="{PREDICTED}" stroke-width="2"/>')
    for point in measured:
        low, high = (y(point.y + sign * 1.96 * (point.standard_error or 0)) for sign in (-1, 1))
        if low != high:
            parts.append(f'<line x1="{x(point.x)}" x2="{x(point.x)}" y1="{low}" y2="{high}" stroke="{MEASURED}"/>')
        parts.append(f'<circle cx="{x(point.x)}" cy="{y(point.y)}" r="2.5" fill="{MEASURED}"/>')
    return "\n".join([*parts, "</svg>\n"])


def ticks(largest):
    """About five round numbers from 0 to the largest value."""
    rough = largest / 5
    power = 10 ** math.floor(math.log10(rough))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= rough)
    return [round(number * step, 10) for number in range(int(largest / step + 1e-9) + 1)]
