//! Runs real Workers against the simulated store, using Cloudflare's workerd runtime.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use indoc::formatdoc;
use minreq::Response;

use edgelag_test_support::repository::root;

use super::server::Server;

/// A running workerd process that is killed on drop.
struct Workers {
    child: Child,
    /// Listening ports for the Paris and Tokyo Workers, in that order.
    ports: [u16; 2],
}

impl Drop for Workers {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Generates a workerd config with a Worker and a socket for each of two locations. Each Worker's
/// KV binding points to the server's port for that location.
fn workerd_config(server: &Server, embed: &str) -> String {
    let mut services = String::new();
    let mut sockets = String::new();
    let mut workers = String::new();
    for (index, store) in server.location_addresses[..2].iter().enumerate() {
        services += &formatdoc! {r#"
            (name = "w{index}", worker = .worker{index}),
            (name = "kv{index}", external = (address = "{store}", http = ())),
        "#};
        sockets += &formatdoc! {r#"
            (name = "s{index}", address = "127.0.0.1:0", http = (), service = "w{index}"),
        "#};
        workers += &formatdoc! {r#"
            const worker{index} :Workerd.Worker = (
              {embed},
              compatibilityDate = "2023-01-01",
              bindings = [(name = "MY_KV_NAMESPACE", kvNamespace = "kv{index}")]
            );
        "#};
    }

    formatdoc! {r#"
        using Workerd = import "/workerd/workerd.capnp";
        const config :Workerd.Config = (services = [{services}], sockets = [{sockets}]);
        {workers}
    "#}
}

impl Workers {
    /// Starts a Worker running `script` at each location. `embed` is the config line that loads the
    /// script.
    fn start(server: &Server, script: &str, embed: &str) -> Workers {
        std::fs::write(
            server.dir.join("config.capnp"),
            workerd_config(server, embed),
        )
        .unwrap();
        std::fs::write(server.dir.join("worker.js"), script).unwrap();

        let mut child = Command::new("workerd")
            .args(["serve", "config.capnp", "--control-fd=1"])
            .current_dir(server.dir.join(""))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .expect("this test needs workerd in PATH");

        // workerd prints one line per socket: `{"event":"listen","socket":"s0","port":40123}`
        let mut ports = [0; 2];
        let messages = BufReader::new(child.stdout.take().expect("it is a pipe")).lines();
        for message in messages.take(ports.len()) {
            let message: serde_json::Value = serde_json::from_str(&message.unwrap()).unwrap();
            let socket = usize::from(message["socket"] == "s1");
            ports[socket] = message["port"].as_u64().expect("it listens") as u16;
        }
        Workers { child, ports }
    }

    /// Fetches a user's preferences from the Worker at `location`.
    fn get(&self, location: usize, user: &str) -> Response {
        minreq::get(format!("http://127.0.0.1:{}/{user}", self.ports[location]))
            .send()
            .unwrap()
    }

    fn update(&self, location: usize, user: &str, preferences: &str) {
        let url = format!("http://127.0.0.1:{}/{user}", self.ports[location]);
        let response = minreq::put(url).with_body(preferences).send().unwrap();
        assert_eq!(response.status_code, 200, "{:?}", response.as_str());
    }
}

/// After a user changes their theme in Paris, the Tokyo Worker keeps returning the old theme until
/// its cache entry expires.
#[test]
#[ignore = "needs workerd"]
fn remote_worker_reads_stale_preferences() {
    for (file, embed) in [
        (
            "worker.js",
            r#"modules = [(name = "worker", esModule = embed "worker.js")]"#,
        ),
        (
            "service-worker.js",
            r#"serviceWorkerScript = embed "worker.js""#,
        ),
    ] {
        let script =
            std::fs::read_to_string(root().join("tools/npm/examples/preferences").join(file))
                .unwrap();
        let server = Server::start("--clock manual --no-traffic --port-per-location");
        let workers = Workers::start(&server, &script, embed);
        let paris = 0;
        let tokyo = 1;
        assert_eq!(workers.get(tokyo, "nobody").status_code, 404);

        server.put("CDG", "user123", r#"{"theme":"light","language":"fr"}"#);
        assert_eq!(
            workers.get(tokyo, "user123").as_str().unwrap(),
            r#"{"theme":"light","language":"fr"}"#
        );

        workers.update(paris, "user123", r#"{"theme":"dark"}"#);
        assert_eq!(
            workers.get(tokyo, "user123").as_str().unwrap(),
            r#"{"theme":"light","language":"fr"}"#
        );

        server.advance(61.0);
        assert_eq!(
            workers.get(tokyo, "user123").as_str().unwrap(),
            r#"{"theme":"dark","language":"fr"}"#
        );
    }
}
