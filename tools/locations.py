#!/usr/bin/env python3
"""Generates src/model/topology/locations.csv, the built-in location table.

    pip install airportsdata==20260905
    python3 tools/locations.py

Edge cities: tools/locations/edge_codes.txt lists cities where large edge networks have a point of
presence. Airport coordinates come from the Python package `airportsdata` 20260905
(https://pypi.org/project/airportsdata/, MIT license, as of 2026-11-23). tools/locations/cities.csv
overrides the city name where the package omits it, misspells it, or gives the airport's suburb.

Cloud regions: tools/locations/cloud_regions.csv locates the city or county that the provider lists,
to within about 10 km (2026-11-23). Names are lowercase `provider:site`, with hyphens for spaces.

tools/locations/country_region.csv assigns each location a hub region by country.

The output is deterministic. The script fails if a code has no coordinates or a country has no
region.
"""

import collections
import csv
import sys
from pathlib import Path
from typing import NamedTuple

import airportsdata

PACKAGE_VERSION = "20260905"
SOURCES = Path(__file__).resolve().parent / "locations"
LOCATIONS = SOURCES.parent.parent / "src/model/topology/locations.csv"

# ICAO fallbacks for edge network codes that are missing from the package's IATA index.
BY_ICAO = {
    "FRU": "UCFM",  # Bishkek: Manas, IATA code now BSZ
    "QWJ": "SDAI",  # Americana, Brazil: the municipal airport
    "XNH": "ORTL",  # Nasiriyah: Ali Air Base
}

# (city, country, latitude, longitude) for locations missing from the package.
BY_HAND = {
    # The aerodrome reference point (11°32'48"N 104°50'38"E) for the old airport, ICAO VDPP, which
    # closed when Techo (KTI) opened in 2025.
    "PNH": ("Phnom Penh", "KH", 11.5467, 104.8439),
    # Ramallah has no airport, so use the city center, 31°54'N 35°12'E.
    "ZDM": ("Ramallah", "PS", 31.9, 35.2),
}


class Location(NamedTuple):
    name: str
    kind: str  # "edge" or "cloud"
    city: str
    country: str
    lat: float
    lon: float


def read_csv(name):
    with open(SOURCES / name, encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def edges():
    by_iata = airportsdata.load("IATA")
    by_icao = airportsdata.load("ICAO")
    city_overrides = {row["code"]: row["city"] for row in read_csv("cities.csv")}

    for code in (SOURCES / "edge_codes.txt").read_text(encoding="ascii").split():
        if code in BY_HAND:
            yield Location(code, "edge", *BY_HAND[code])
            continue

        airport = by_icao[BY_ICAO[code]] if code in BY_ICAO else by_iata.get(code)
        if airport is None:
            sys.exit(f"{code}: no coordinates; add it to BY_ICAO or BY_HAND, with its source")
        city = city_overrides.get(code, airport["city"])
        yield Location(code, "edge", city, airport["country"], airport["lat"], airport["lon"])


def clouds():
    for row in read_csv("cloud_regions.csv"):
        name = f"{row['provider']}:{row['site']}".lower().replace(" ", "-")
        yield Location(
            name, "cloud", row["city"], row["country"], float(row["lat"]), float(row["lon"])
        )


def format_row(location, regions):
    """Formats a location as a CSV row, appending its country's hub region."""
    name, kind, city, country, lat, lon = location
    if country not in regions:
        sys.exit(f"{name}: country {country} is not in country_region.csv")
    if not city or set(city) & set(',"\r\n'):
        sys.exit(f"{name}: city {city!r} is empty or needs quotes; name it in cities.csv")

    # Four decimal places give a resolution of about 11 m.
    return f"{name},{kind},{city},{country},{round(lat, 4)},{round(lon, 4)},{regions[country]}\n"


def main():
    if airportsdata.__version__ != PACKAGE_VERSION:
        sys.exit(
            f"airportsdata {airportsdata.__version__} is installed, {PACKAGE_VERSION} is meant"
        )

    locations = sorted([*edges(), *clouds()])
    counts = collections.Counter(location.name for location in locations)
    if duplicates := [name for name, count in counts.items() if count > 1]:
        sys.exit(f"named twice: {duplicates}")

    regions = {row["country"]: row["region"] for row in read_csv("country_region.csv")}
    lines = [format_row(location, regions) for location in locations]
    text = "name,kind,city,country,lat,lon,region\n" + "".join(lines)
    LOCATIONS.write_bytes(text.encode("utf-8"))


if __name__ == "__main__":
    main()
