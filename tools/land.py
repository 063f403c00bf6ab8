#!/usr/bin/env python3
"""Generates src/report/charts/map/land.json, the coastlines for map charts.

    npm pack world-atlas@2.0.2 && tar xzf world-atlas-2.0.2.tgz
    python3 tools/land.py package/land-110m.json

Source: Natural Earth 1:110m land, version 4.1 (https://www.naturalearthdata.com/, public domain),
as TopoJSON in the npm package `world-atlas` 2.0.2 (https://github.com/topojson/world-atlas, ISC
license).

Drops small islands and land south of 60° S, then simplifies each ring (Visvalingam and Whyatt,
1993). A ring is a list of [longitude, latitude] pairs in tenths of a degree.

The output is deterministic.
"""

import heapq
import json
import operator
import sys
from pathlib import Path

LAND = Path(__file__).resolve().parent.parent / "src/report/charts/map/land.json"
# Areas are in square degrees.
MIN_TRIANGLE_AREA = 0.09
MIN_ISLAND_AREA = 0.8
MIN_POINTS = 4
MIN_LATITUDE = -60


def decode_arcs(topology):
    """Decodes TopoJSON's quantized, delta-encoded arcs into (longitude, latitude) in degrees."""
    scale_x, scale_y = topology["transform"]["scale"]
    shift_x, shift_y = topology["transform"]["translate"]

    for arc in topology["arcs"]:
        x = y = 0
        points = []
        for dx, dy in arc:
            x += dx
            y += dy
            points.append((x * scale_x + shift_x, y * scale_y + shift_y))
        yield points


def rings(topology):
    """Yields every exterior and interior land ring, without the duplicate closing point."""
    arcs = list(decode_arcs(topology))
    for geometry in topology["objects"]["land"]["geometries"]:
        for polygon in geometry["arcs"]:
            for ring in polygon:
                yield join_arcs(arcs, ring)


def join_arcs(arcs, indices):
    """Concatenates arcs into a ring. A negative index `~i` selects arc `i` in reverse."""
    points = []
    for index in indices:
        arc = arcs[index] if index >= 0 else arcs[~index][::-1]
        points.extend(arc[1:])
    return points


def edges(ring):
    """Returns the ring's edges as (previous point, point) pairs, including the closing edge."""
    return zip(ring[-1:] + ring[:-1], ring)


def unwrap_longitudes(ring):
    """Removes longitude jumps at the antimeridian. The results may lie outside ±180°."""
    turns = 0
    points = []
    for (previous_lon, _), (lon, lat) in edges(ring):
        if lon - previous_lon < -180:
            turns += 1
        elif lon - previous_lon > 180:
            turns -= 1
        points.append((lon + 360 * turns, lat))
    return points


def clip(ring, is_inside, meridian):
    """Clips a ring to the half-plane where `is_inside(longitude, meridian)` holds.

    Source: Sutherland and Hodgman, 1974.
    """
    points = []
    for (x0, y0), (x1, y1) in edges(ring):
        if is_inside(x0, meridian) != is_inside(x1, meridian):
            points.append((meridian, y0 + (y1 - y0) * (meridian - x0) / (x1 - x0)))
        if is_inside(x1, meridian):
            points.append((x1, y1))
    return points


def split(ring):
    """Splits the ring at the antimeridian."""
    ring = unwrap_longitudes(ring)
    for turn in (-360, 0, 360):
        piece = clip(ring, operator.ge, -180 - turn)
        piece = clip(piece, operator.le, 180 - turn)
        if piece:
            yield [(lon + turn, lat) for lon, lat in piece]


def triangle_area(a, b, c):
    return abs((b[0] - a[0]) * (c[1] - a[1]) - (c[0] - a[0]) * (b[1] - a[1])) / 2


def area(ring):
    """Computes the ring's area with the shoelace formula."""
    return abs(sum(x0 * y1 - x1 * y0 for (x0, y0), (x1, y1) in edges(ring))) / 2


def simplify(ring):
    """Applies Visvalingam-Whyatt simplification to a ring.

    Repeatedly drops the point that forms the smallest triangle with its neighbors, until reaching
    `MIN_TRIANGLE_AREA` or `MIN_POINTS`.
    """
    count = len(ring)
    before = [(index - 1) % count for index in range(count)]
    after = [(index + 1) % count for index in range(count)]

    def triangle_at(index):
        return triangle_area(ring[before[index]], ring[index], ring[after[index]])

    areas = [triangle_at(index) for index in range(count)]
    heap = [(areas[index], index) for index in range(count)]
    heapq.heapify(heap)

    removed = set()
    while heap and count - len(removed) > MIN_POINTS:
        smallest, index = heapq.heappop(heap)
        is_outdated = index in removed or smallest != areas[index]
        if is_outdated:
            continue
        if smallest >= MIN_TRIANGLE_AREA:
            break

        removed.add(index)
        left, right = before[index], after[index]
        after[left] = right
        before[right] = left
        for neighbor in (left, right):
            areas[neighbor] = max(smallest, triangle_at(neighbor))
            heapq.heappush(heap, (areas[neighbor], neighbor))

    return [point for index, point in enumerate(ring) if index not in removed]


def is_visible(ring):
    return max(lat for _, lat in ring) >= MIN_LATITUDE and area(ring) >= MIN_ISLAND_AREA


def main():
    topology = json.loads(Path(sys.argv[1]).read_text())

    outlines = []
    for ring in rings(topology):
        for piece in filter(is_visible, split(ring)):
            outlines.append([(round(lon * 10), round(lat * 10)) for lon, lat in simplify(piece)])

    lines = ",\n".join(json.dumps(outline, separators=(",", ":")) for outline in outlines)
    text = f"[\n{lines}\n]\n"
    LAND.write_text(text)
    print(f"{len(outlines)} rings, {sum(map(len, outlines))} points, {len(text)} bytes")


if __name__ == "__main__":
    main()
