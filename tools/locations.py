#!/usr/bin/env python3
"""Generates src/model/topology/locations.csv, the built-in locations of scenarios.

    pip install airportsdata==20260905
    python3 tools/locations.py

Edge cities: the codes of tools/locations/edge_codes.txt (cities in which large edge networks run
locations), with the coordinates of the airport, from the Python package `airportsdata` 20260905
(https://pypi.org/project/airportsdata/, MIT license, as of 2026-11-23). tools/locations/cities.csv
corrects cities that the package omits, misspells, or replaces by the suburb of the airport.

Cloud regions: tools/locations/cloud_regions.csv, coordinates of the city or county the provider
names, accurate to about ten kilometers (2026-11-23). Names are `provider:site` in lower case with
`-` for blanks.

The hub region of a location follows from its country (tools/locations/country_region.csv).

The same inputs give the same bytes. A code without coordinates or a country without a region is an
error.
"""

import collections
import csv
import sys
from pathlib import Path
from typing import NamedTuple

import airportsdata

PACKAGE = "20260905"
SOURCES = Path(__file__).resolve().parent / "locations"
LOCATIONS = SOURCES.parent.parent / "src/model/topology/locations.csv"

# Codes that edge networks use but the package does not list as IATA codes, with the ICAO code of
# the same airport.
BY_ICAO = {
    "FRU": "UCFM",  # Bishkek: Manas, IATA code now BSZ
    "QWJ": "SDAI",  # Americana, Brazil: the municipal airport
    "XNH": "ORTL",  # Nasiriyah: Ali Air Base
}

# Not in the package: city, country, latitude, longitude.
BY_HAND = {
    # The old airport (ICAO VDPP), closed when Techo (KTI) opened in 2025: its aerodrome reference
    # point, 11°32'48"N 104°50'38"E.
    "PNH": ("Phnom Penh", "KH", 11.5467, 104.8439),
    # No airport: the center of Ramallah, 31°54'N 35°12'E.
    "ZDM": ("Ramallah", "PS", 31.9, 35.2),
}


class Location(NamedTuple):
    name: str
    kind: str  # "edge" or "cloud"
    city: str
    country: str
    lat: float
    lon: float


def rows(name):
    with open(SOURCES / name, encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def edges():
    by_iata = airportsdata.load("IATA")
    by_icao = airportsdata.load("ICAO")
    city_served = {row["code"]: row["city"] for row in rows("cities.csv")}

    for code in (SOURCES / "edge_codes.txt").read_text(encoding="ascii").split():
        if code in BY_HAND:
            yield Location(code, "edge", *BY_HAND[code])
            continue

        airport = by_icao[BY_ICAO[code]] if code in BY_ICAO else by_iata.get(code)
        if airport is None:
            sys.exit(f"{code}: no coordinates; add it to BY_ICAO or BY_HAND, with its source")
        city = city_served.get(code, airport["city"])
        yield Location(code, "edge", city, airport["country"], airport["lat"], airport["lon"])


def clouds():
    for row in rows("cloud_regions.csv"):
        name = f"{row['provider']}:{row['site']}".lower().replace(" ", "-")
        yield Location(
            name, "cloud", row["city"], row["country"], float(row["lat"]), float(row["lon"])
        )


def line(location, region_of):
    """The line of a location, with the hub region of its country."""
    name, kind, city, country, lat, lon = location
    if country not in region_of:
        sys.exit(f"{name}: country {country} is not in country_region.csv")
    if not city or set(city) & set(',"\r\n'):
        sys.exit(f"{name}: city {city!r} is empty or needs quotes; name it in cities.csv")

    # Four decimals correspond to eleven meters.
    return f"{name},{kind},{city},{country},{round(lat, 4)},{round(lon, 4)},{region_of[country]}\n"


def main():
    if airportsdata.__version__ != PACKAGE:
        sys.exit(f"airportsdata {airportsdata.__version__} is installed, {PACKAGE} is meant")

    locations = sorted([*edges(), *clouds()])
    counts = collections.Counter(location.name for location in locations)
    if repeated := [name for name, count in counts.items() if count > 1]:
        sys.exit(f"named twice: {repeated}")

    region_of = {row["country"]: row["region"] for row in rows("country_region.csv")}
    lines = [line(location, region_of) for location in locations]
    text = "name,kind,city,country,lat,lon,region\n" + "".join(lines)
    LOCATIONS.write_bytes(text.encode("utf-8"))


if __name__ == "__main__":
    main()
