#!/usr/bin/env python3
"""Generates src/report/charts/map/land.json, the outline of the continents for maps.

    npm pack world-atlas@2.0.2 && tar xzf world-atlas-2.0.2.tgz
    python3 tools/land.py package/land-110m.json

Source: Natural Earth 1:110m land, version 4.1 (https://www.naturalearthdata.com/, public domain),
as TopoJSON in the npm package `world-atlas` 2.0.2 (https://github.com/topojson/world-atlas, ISC
license).

Omits land south of 60° S, small islands, and the points that form the smallest triangles with their
neighbors (Visvalingam and Whyatt, 1993). Each ring is a list of [longitude, latitude] in tenths of
a degree.

The same input gives the same bytes.
"""

import heapq
import json
import operator
import sys
from pathlib import Path

LAND = Path(__file__).resolve().parent.parent / "src/report/charts/map/land.json"
# Minimum areas in square degrees: of a triangle, and of an island.
LEAST_TRIANGLE = 0.09
LEAST_ISLAND = 0.8
LEAST_POINTS = 4
SOUTH_END = -60


def decoded_arcs(topology):
    """The arcs as lists of (longitude, latitude) in degrees.

    The file has differences of integers.
    """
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
    """All outer and inner rings of the land, each without its closing point."""
    arcs = list(decoded_arcs(topology))
    for geometry in topology["objects"]["land"]["geometries"]:
        for polygon in geometry["arcs"]:
            for ring in polygon:
                yield joined(arcs, ring)


def joined(arcs, indices):
    """The points of these arcs. The complement of an index means its arc in reverse."""
    points = []
    for index in indices:
        arc = arcs[index] if index >= 0 else arcs[~index][::-1]
        points.extend(arc[1:])
    return points


def edges(ring):
    """Each point of a ring after the point before it."""
    return zip(ring[-1:] + ring[:-1], ring)


def unwrapped(ring):
    """The ring with continuous longitudes, which may exceed 180°."""
    turns = 0
    points = []
    for (previous_lon, _), (lon, lat) in edges(ring):
        if lon - previous_lon < -180:
            turns += 1
        elif lon - previous_lon > 180:
            turns -= 1
        points.append((lon + 360 * turns, lat))
    return points


def clipped(ring, is_inside, meridian):
    """The part of a ring whose longitudes pass `is_inside(longitude, meridian)`.

    Source: Sutherland and Hodgman, 1974.
    """
    kept = []
    for (x0, y0), (x1, y1) in edges(ring):
        if is_inside(x0, meridian) != is_inside(x1, meridian):
            kept.append((meridian, y0 + (y1 - y0) * (meridian - x0) / (x1 - x0)))
        if is_inside(x1, meridian):
            kept.append((x1, y1))
    return kept


def split(ring):
    """Splits the ring at the antimeridian."""
    ring = unwrapped(ring)
    for turn in (-360, 0, 360):
        piece = clipped(ring, operator.ge, -180 - turn)
        piece = clipped(piece, operator.le, 180 - turn)
        if piece:
            yield [(lon + turn, lat) for lon, lat in piece]


def triangle_area(a, b, c):
    return abs((b[0] - a[0]) * (c[1] - a[1]) - (c[0] - a[0]) * (b[1] - a[1])) / 2


def area(ring):
    """By the shoelace formula."""
    return abs(sum(x0 * y1 - x1 * y0 for (x0, y0), (x1, y1) in edges(ring))) / 2


def simplified(ring):
    """Removes points whose triangles are below the minimum area, the smallest first."""
    count = len(ring)
    before = [(index - 1) % count for index in range(count)]
    after = [(index + 1) % count for index in range(count)]

    def triangle_at(index):
        return triangle_area(ring[before[index]], ring[index], ring[after[index]])

    areas = [triangle_at(index) for index in range(count)]
    heap = [(areas[index], index) for index in range(count)]
    heapq.heapify(heap)

    removed = set()
    while heap and count - len(removed) > LEAST_POINTS:
        smallest, index = heapq.heappop(heap)
        is_outdated = index in removed or smallest != areas[index]
        if is_outdated:
            continue
        if smallest >= LEAST_TRIANGLE:
            break

        removed.add(index)
        left, right = before[index], after[index]
        after[left] = right
        before[right] = left
        for neighbor in (left, right):
            areas[neighbor] = max(smallest, triangle_at(neighbor))
            heapq.heappush(heap, (areas[neighbor], neighbor))

    return [point for index, point in enumerate(ring) if index not in removed]


def is_shown(ring):
    return max(lat for _, lat in ring) >= SOUTH_END and area(ring) >= LEAST_ISLAND


def main():
    topology = json.loads(Path(sys.argv[1]).read_text())

    outlines = []
    for ring in rings(topology):
        for piece in filter(is_shown, split(ring)):
            outlines.append([(round(lon * 10), round(lat * 10)) for lon, lat in simplified(piece)])

    lines = ",\n".join(json.dumps(outline, separators=(",", ":")) for outline in outlines)
    text = f"[\n{lines}\n]\n"
    LAND.write_text(text)
    print(f"{len(outlines)} rings, {sum(map(len, outlines))} points, {len(text)} bytes")


if __name__ == "__main__":
    main()
