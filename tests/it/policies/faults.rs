//! Random faults.

use super::draw::Draw;

impl Draw {
    /// One to four tables of faults without disk loss, with clients at these locations. Faults at
    /// fixed times end by 9 s.
    pub(crate) fn faults(&mut self, clients: &[&str]) -> String {
        let (mut tables, mut down) = (String::new(), Vec::new());
        for at in 0..self.from(1, 4) {
            let (what, is_noticed) = self.trouble(clients);
            if what.starts_with("site-down") || what.starts_with("store-down") {
                // Outages must not overlap, so each site and the store fails only once.
                let place = what.replace(", clients = \"next-nearest\"", "");
                if down.contains(&place) {
                    continue;
                }
                down.push(place);
            }
            let when = if self.from(0, 2) == 0 {
                let (rate, mean) = (
                    self.one_of(&["0.2/s", "0.6/s"]),
                    self.one_of(&["100ms", "500ms", "2s"]),
                );
                format!("rate = \"{rate}\"\nfor.exponential.mean = \"{mean}\"")
            } else {
                let (from, lasting) = (self.from(500, 5_000), self.one_of(&[200, 1_500, 4_000]));
                format!("at = \"{from}ms\"\nfor = \"{lasting}ms\"")
            };
            let noticed = if is_noticed && self.coin() {
                format!(
                    "noticed_after = \"{}\"\n",
                    self.one_of(&["0s", "50ms", "1s", "1h"])
                )
            } else {
                String::new()
            };
            let noticed = if what.contains("next-nearest") {
                "noticed_after = \"50ms\"\n".to_owned()
            } else {
                noticed
            };
            tables += &format!("[fault.f{at}]\nwhat.{what}\n{when}\n{noticed}");
        }
        tables
    }

    /// A fault, and whether clients avoid it.
    fn trouble(&mut self, clients: &[&str]) -> (String, bool) {
        let replica = self.a_replica();
        let edge = format!(
            "{:?}",
            self.one_of(&[&clients[..1], &clients[1..], clients])
        );
        let one_way = self.one_of(&["", ", one_way = true"]);
        let ends = match self.from(0, 2) {
            0 => format!("from = \"{replica}\"{one_way}"),
            1 => format!("to = \"{replica}\"{one_way}"),
            _ => format!("from = {edge}{one_way}"),
        };
        match self.from(0, 8) {
            0 | 1 => (format!("link-down = {{ {ends} }}"), true),
            2 => (
                format!("link-slow = {{ {ends}, added = \"150ms\", factor = 2.0 }}"),
                false,
            ),
            3 => (format!("link-lossy = {{ {ends}, share = 0.3 }}"), false),
            4 | 5 => (format!("cut-off.at = \"{replica}\""), true),
            6 => {
                let clients = self.one_of(&["", ", clients = \"next-nearest\""]);
                (
                    format!("site-down = {{ at = \"{replica}\"{clients} }}"),
                    true,
                )
            }
            7 => (
                format!("site-slow = {{ at = {edge}, added = \"40ms\" }}"),
                false,
            ),
            _ => ("store-down.namespaces = [\"kv\"]".to_owned(), true),
        }
    }
}
