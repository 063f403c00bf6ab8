//! Random replication policies.

use super::Draw;
use crate::random::CITIES;

impl Draw {
    /// A policy, and whether it supports isolated writes.
    pub(super) fn policy(&mut self, replicas: &[&'static str]) -> (String, bool) {
        let n = replicas.len() as u64;
        let k = self.from(1, n);
        match self.from(0, 5) {
            3 => (self.log(replicas), false),
            4 => (self.spreading(n), false),
            5 if n > 1 => (self.repaired_quorum(replicas), false),
            0 | 5 => {
                let (r, elsewhere) = (self.from(1, n), self.one_of(&CITIES));
                let at = format!("{{ at = \"{elsewhere}\" }}");
                let coordinator = self.one_of(&["\"nearest\"", "\"local\"", &at]).to_owned();
                let reads_to = self.one_of(&["all", "nearest", "random"]);
                let writes_to = self.one_of(&["all", "all", "random"]);
                let copies = self.one_of(&[n, n, r.max(k)]);
                let quorum = format!(
                    "quorum = {{ n = {copies}, r = {r}, w = {k}, coordinator = {coordinator}, reads_to = \"{reads_to}\", \
                     writes_to = \"{writes_to}\" }}"
                );
                (quorum, writes_to == "all" && copies == n)
            }
            1 => {
                let primary = self.one_of(replicas);
                let some = format!("{{ semi-synchronous = {} }}", k.min(n - 1));
                let modes = ["\"asynchronous\"", "\"synchronous\"", &some];
                let mode = if n > 1 {
                    self.one_of(&modes)
                } else {
                    self.one_of(&modes[..2])
                };
                let mode = mode.to_owned();
                let read_from = self.one_of(&["nearest", "primary"]);
                let fan_out = self.fan_out(true);
                let promotion = match self.from(0, 2) {
                    0 => format!(", promote_after = {}", self.time(&[3, 30])),
                    _ => String::new(),
                };
                let text = format!(
                    "primary-backup = {{ primary = \"{primary}\", mode = {mode}, read_from = \"{read_from}\"{fan_out}{promotion} }}"
                );
                let straight = fan_out.contains("per-key") || fan_out.contains("log");
                (text, straight)
            }
            _ => {
                let some = format!("{{ k = {k} }}");
                let ack = self.one_of(&["\"first\"", "\"all\"", &some]).to_owned();
                let read = self.one_of(&["race", "nearest"]);
                let (after, crawler) = (self.delay(&[0, 7, 100]), self.time(&[3, 40]));
                let repair = match self.from(0, 3) {
                    0 => format!(", repair = {{ missed = 0.4, after.{after} }}"),
                    1 => {
                        format!(", repair = {{ missed = 0.4, after.{after}, crawler = {crawler} }}")
                    }
                    2 => format!(", repair = {{ missed = 0.4, crawler = {crawler} }}"),
                    _ => String::new(),
                };
                let text = format!("stores = {{ ack = {ack}, read = \"{read}\"{repair} }}");
                (text, !repair.contains("crawler"))
            }
        }
    }

    /// Fan-out and lag of writes to followers.
    fn fan_out(&mut self, has_root: bool) -> String {
        let every = self.time(&[3, 10, 60]);
        let lag = self.delay(&[0, 2, 30]);
        let kinds = if has_root { 5 } else { 3 };
        let (fan_out, has_lag) = match self.from(0, kinds) {
            0 | 4 => ("\"per-key\"".to_owned(), true),
            1 => ("\"log\"".to_owned(), true),
            2 => (format!("{{ snapshot = {every} }}"), false),
            3 => (format!("{{ pull = {every} }}"), false),
            _ => (format!("{{ tree = {} }}", self.from(1, 3)), true),
        };
        let lag = if has_lag && self.coin() {
            format!(", lag.{lag}")
        } else {
            String::new()
        };
        format!(", fan_out = {fan_out}{lag}")
    }

    /// A consensus log, with reads that do not depend on writes in progress.
    fn log(&mut self, replicas: &[&'static str]) -> String {
        let leader = self.one_of(&[0, replicas.len() - 1]);
        let reads = self.one_of(&["\"lease\"", "\"local\"", "\"local\", bounds.age = \"20ns\""]);
        let mut others = replicas
            .iter()
            .enumerate()
            .filter(|(at, _)| *at != leader)
            .map(|(_, name)| name);
        let mut member = |draw: &mut Draw, kind: &str| match others.next() {
            Some(name) if draw.coin() => format!(", {kind} = [\"{name}\"]"),
            _ => String::new(),
        };
        let (learner, witness) = (member(self, "learners"), member(self, "witnesses"));
        let (notice, wait) = (self.time(&[0, 0, 7]), self.time(&[0, 0, 4]));
        let leader = replicas[leader];
        format!(
            "consensus = {{ leader = \"{leader}\", reads = {reads}{learner}{witness}, commit_notice = {notice}, \
             commit_wait = {wait} }}"
        )
    }

    /// Gossip, or several primaries.
    fn spreading(&mut self, n: u64) -> String {
        match self.from(0, 1) {
            0 if n > 1 => format!("gossip = {}", self.contacts(n)),
            _ => format!("multi-primary = {{ {} }}", &self.fan_out(false)[2..]),
        }
    }

    fn contacts(&mut self, n: u64) -> String {
        let every = self.time(&[5, 20, 100]);
        let direction = self.one_of(&["push", "pull", "both"]);
        let timing = self.one_of(&["spread", "in-step", "poisson"]);
        let fan_out = self.from(1, n - 1);
        let tombstones = self.time(&[0, 4, 30, 100_000]);
        format!(
            "{{ every = {every}, fan_out = {fan_out}, direction = \"{direction}\", timing = \"{timing}\", tombstones = {tombstones} }}"
        )
    }

    /// A quorum with anti-entropy, hints, regions or hedged reads.
    fn repaired_quorum(&mut self, replicas: &[&'static str]) -> String {
        let n = replicas.len() as u64;
        let anti_entropy = if self.coin() {
            format!(", anti_entropy = {}", self.contacts(n))
        } else {
            String::new()
        };
        let hints = if self.coin() {
            format!(
                ", hints = {{ after = {}, retry = {} }}",
                self.time(&[1, 30]),
                self.time(&[2, 50])
            )
        } else {
            String::new()
        };
        let way = match self.from(0, 2) {
            0 => {
                let (r, w, after) = (self.from(1, n - 1), self.from(1, n), self.time(&[0, 2, 20]));
                let after = self.one_of(&[&*after, "{ quantile = 0.6 }"]).to_owned();
                let reads_to = self.one_of(&["nearest", "random"]);
                format!("r = {r}, w = {w}, reads_to = \"{reads_to}\", hedge = {after}")
            }
            1 => {
                let (r, w, scope) = (1, 1, self.one_of(&["local", "each"]));
                let regions = if self.coin() {
                    format!(", regions = [{:?}, {:?}]", &replicas[..1], &replicas[1..])
                } else {
                    String::new()
                };
                format!("r = {r}, w = {w}, scope = \"{scope}\"{regions}")
            }
            _ => {
                let (r, w) = (self.from(1, n), self.from(1, n));
                format!("n = {}, r = {r}, w = {w}", self.from(r.max(w), n))
            }
        };
        format!("quorum = {{ {way}{anti_entropy}{hints} }}")
    }
}
