//! Random scenarios that can reveal differences between executions, with times so coarse that many
//! events coincide.

mod policies;

use std::ops::{Deref, DerefMut};

use crate::random::{CITIES, Choices};

/// No updates: without them, writes are simulated before reads.
const MIXES: [&str; 7] = [
    "{ read = 1 }",
    "{ read = 1 }",
    "{ read = 0.9, write = 0.1 }",
    "{ read = 0.7, write = 0.2, delete = 0.1 }",
    "{ read = 0.5, delete = 0.5 }",
    "{ write = 0.8, delete = 0.2 }",
    "{ write = 1 }",
];

/// The text of the `index`-th scenario, the same in each run.
pub(crate) fn scenario(index: u64) -> String {
    let mut choices = Choices::new(20_262, "executions", index);
    // Delays, periods and TTLs of a few nanoseconds, so that many events coincide.
    let unit = choices.one_of(&["ns", "ns", "ms"]);
    let with_trace = unit == "ms" && choices.coin();
    Draw {
        choices,
        unit,
        with_trace,
    }
    .scenario()
}

struct Draw {
    choices: Choices,
    /// All times are whole multiples of this unit.
    unit: &'static str,
    /// Delays and arrivals are random, so that hardly any events coincide.
    with_trace: bool,
}

impl Deref for Draw {
    type Target = Choices;

    fn deref(&self) -> &Choices {
        &self.choices
    }
}

impl DerefMut for Draw {
    fn deref_mut(&mut self) -> &mut Choices {
        &mut self.choices
    }
}

impl Draw {
    fn from(&mut self, least: u64, most: u64) -> u64 {
        self.between(least, most)
    }

    /// A time in quotes.
    fn time(&mut self, choices: &[u64]) -> String {
        let number = self.one_of(choices);
        format!("\"{number}{}\"", self.unit)
    }

    /// A delay of any kind.
    fn delay(&mut self, choices: &[u64]) -> String {
        let time = self.time(choices);
        match self.from(0, 3) {
            0 if self.with_trace => format!("exponential.mean = {time}"),
            1 => format!("uniform = {{ min = \"0s\", max = {time} }}"),
            _ => format!("constant = {time}"),
        }
    }

    fn some_cities(&mut self, most: u64) -> Vec<&'static str> {
        let count = self.from(1, most);
        self.some(&CITIES, count as usize)
    }

    fn scenario(&mut self) -> String {
        let (seed, trials, edges) = (
            self.from(0, 1_000),
            self.one_of(&[1, 1, 2]),
            self.some_cities(4),
        );
        let (warmup, horizon) = (self.time(&[0, 0, 20]), self.time(&[100, 300, 600]));
        let network = self.network();
        let mut text = format!(
            "seed = {seed}\ntrials = {trials}\nwarmup = {warmup}\nhorizon = {horizon}\n\
             [locations]\nedges = {edges:?}\n[network]\n{network}\n"
        );
        let names: &[&str] = if self.from(0, 4) == 0 {
            &["kv", "other"]
        } else {
            &["kv"]
        };
        for name in names {
            text += &self.namespace(name);
            let populations = self.from(1, 3);
            for population in 0..populations {
                // At least one writer and one reader.
                let mix = match population {
                    0 => self.one_of(&MIXES[2..4]),
                    _ => self.one_of(&MIXES),
                };
                text += &self.clients(&format!("{name}{population}"), name, mix);
            }
        }
        text
    }

    fn network(&mut self) -> String {
        if self.with_trace && self.coin() {
            return "rtt.geo = { profile = \"backbone\" }".to_owned();
        }
        let rtt = self.time(&[0, 2, 4, 10, 40]);
        let network = match self.from(0, 2) {
            0 => {
                let jitter = self.delay(&[1, 3, 30]);
                format!("rtt.constant = {rtt}\njitter.{jitter}")
            }
            _ => format!("rtt.constant = {rtt}"),
        };
        let legs = [
            "write_request",
            "write_ack",
            "read_request",
            "read_response",
            "request",
            "response",
        ];
        match self.from(0, 2) {
            0 => {
                let (leg, delay) = (self.one_of(&legs), self.delay(&[0, 5, 60]));
                format!("{network}\nlegs.{leg}.{delay}")
            }
            _ => network,
        }
    }

    fn namespace(&mut self, name: &str) -> String {
        let keys = self.keys();
        let replicas = self.some_cities(5);
        let (policy, is_isolable) = self.policy(&replicas);
        let mut text = format!(
            "[namespace.{name}]\nkeys = {{ {keys} }}\nreplicas = {replicas:?}\nreplication.{policy}\n"
        );
        let tiers = self.one_of(&[0, 1, 1, 1, 2, 2]);
        if tiers > 0 {
            let (tier, write_through) = (self.tier(), self.one_of(&["0", "0.5", "1"]));
            text += &format!("cache.edge = {{ {tier}, write_through = {write_through} }}\n");
        }
        if tiers > 1 {
            let (tier, at, with_edge) = (self.tier(), self.some_cities(3), self.coin());
            text += &format!(
                "cache.upper = {{ {tier}, at = {at:?}, refresh_with_edge = {with_edge} }}\n"
            );
        }
        text += &self.visibility();
        if tiers == 0 && is_isolable && self.coin() {
            text += "visibility.isolated_writes = 100\n";
        }
        text
    }

    fn keys(&mut self) -> String {
        let count = self.one_of(&[1, 1, 2, 5, 20, 300, 5_000]);
        let every = self.time(&[3, 50, 400]);
        let popularity = match self.from(0, 4) {
            0 => "popularity = \"uniform\"".to_owned(),
            1 => "popularity.hot-spot = { keys = 0.2, operations = 0.8 }".to_owned(),
            2 => format!("popularity.latest = {{ zipf = 1.2, every = {every} }}"),
            _ => "popularity.zipf = 1.1".to_owned(),
        };
        let existing = self.one_of(&["0", "0.5", "1", "1"]);
        format!("count = {count}, {popularity}, existing = {existing}")
    }

    fn tier(&mut self) -> String {
        let ttl = self.one_of(&[0, 1, 4, 10, 30, 200, 100_000]);
        let (from, coalesce) = (
            self.one_of(&["fill", "origin"]),
            self.one_of(&["true", "true", "false"]),
        );
        let (negative, sub_caches) = (
            self.one_of(&["true", "true", "false"]),
            self.one_of(&[1, 1, 3]),
        );
        let late = self.time(&[0, 0, 2, 20]);
        let ahead = ttl.min(self.one_of(&[0, 0, 3, 10]));
        let negative_ttl = match self.from(0, 2) {
            0 => format!(", negative_ttl = {}", self.time(&[0, 2, 50])),
            _ => String::new(),
        };
        let unit = self.unit;
        let random = if ttl == 30 { ".exponential.mean" } else { "" };
        format!(
            "ttl{random} = \"{ttl}{unit}\", ttl_from = \"{from}\", coalesce = {coalesce}, negative = {negative}\
             {negative_ttl}, stale_while_revalidate = {late}, refresh_ahead = \"{ahead}{unit}\", \
             sub_caches = {sub_caches}{}",
            self.purge(coalesce)
        )
    }

    /// Purge settings of a tier; usually none.
    fn purge(&mut self, coalesce: &str) -> String {
        if self.from(0, 2) > 0 {
            return String::new();
        }
        let by = self.one_of(&[
            "by = \"key\"",
            "repeat_after = \"7ms\"",
            "by.tags = 3",
            "by.tags = 1",
        ]);
        let (delay, loss) = (
            self.delay(&[0, 0, 1, 5, 40]),
            self.one_of(&["0", "0", "0.3", "1"]),
        );
        let (lease, soft) = (coalesce == "true" && self.coin(), self.coin());
        format!(
            ", purge = {{ {by}, delay.{delay}, loss = {loss}, lease = {lease}, soft = {soft} }}"
        )
    }

    fn visibility(&mut self) -> String {
        let mut text = String::new();
        if let Some(share) = self.one_of(&[None, Some("0"), Some("0.1"), Some("1")]) {
            text += &format!("visibility.writes = {share}\n");
        }
        // The defaults are seconds, which is too long here.
        let delays = [0, 1, 4, 10, 60].map(|number| format!("{number}{}", self.unit));
        let count = self.from(0, 5) as usize;
        text += &format!("visibility.delays = {:?}\n", &delays[..count]);
        if self.coin() {
            text += &format!("visibility.from = {:?}\n", self.some_cities(4));
        }
        text
    }

    fn clients(&mut self, name: &str, namespace: &str, mix: &str) -> String {
        let at = match self.from(0, 2) {
            0 => format!("{:?}", self.some_cities(3)),
            _ => "\"edges\"".to_owned(),
        };
        let arrivals = if self.with_trace && self.coin() {
            self.rates()
        } else {
            format!("arrivals.every = {}", self.time(&[1, 4, 5, 10, 10, 20]))
        };
        let crowd = if mix.contains("read") && self.from(0, 3) == 0 {
            self.crowd()
        } else {
            String::new()
        };
        let access = match self.from(0, 2) {
            0 => format!("access.{}\n", self.delay(&[0, 1, 5])),
            _ => String::new(),
        };
        format!(
            "[client.{name}]\nat = {at}\nnamespace = \"{namespace}\"\n{arrivals}\n{access}{crowd}mix = {mix}\n"
        )
    }

    /// Arrivals of all kinds.
    fn rates(&mut self) -> String {
        let rate = self.from(50, 500);
        let day = if self.coin() {
            "day.sine = { peak = \"20h\", night = 0.2, starts = \"9h\" }\n"
        } else {
            ""
        };
        match self.from(0, 2) {
            0 => format!(
                "arrivals.bursts = {{ at = [\"10ms\", \"50ms\"], for = \"15ms\", rate = \"{rate}/s\", every = \"100ms\" }}"
            ),
            _ => format!("{day}arrivals.poisson = \"{rate}/s\""),
        }
    }

    /// A flash crowd with about ten reads of one key.
    fn crowd(&mut self) -> String {
        let (at, ramp, unit) = (self.time(&[0, 20, 60]), self.time(&[0, 5, 20]), self.unit);
        let per_second = if unit == "ns" { "4e8" } else { "400" };
        format!(
            "flash.crowd = {{ key = 0, at = {at}, for = \"40{unit}\", ramp = {ramp}, extra = \"{per_second}/s\" }}\n"
        )
    }
}
