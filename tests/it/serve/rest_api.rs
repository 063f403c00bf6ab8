//! Tests the REST endpoints that `wrangler kv` calls.

use serde_json::{Value, json};

use super::server::{MANUAL, Server, json};
use super::with_namespace_line;

const NAMESPACE: &str =
    "/client/v4/accounts/any/storage/kv/namespaces/0f2ac74b498b48028cb68387c421e279";

struct Response {
    status: u16,
    body: Value,
}

/// Sends a request to `path`, which is relative to `NAMESPACE`.
fn call(server: &Server, method: &str, path: &str, body: &str) -> Response {
    let response = server
        .request(method, &format!("{NAMESPACE}{path}"))
        .with_body(body)
        .send()
        .unwrap();
    Response {
        status: response.status_code,
        body: json(&response),
    }
}

/// Replays requests captured from `wrangler kv key` and `wrangler kv bulk`.
#[test]
fn put_get_list_and_delete() {
    let server = Server::start(MANUAL);
    let put = call(&server, "PUT", "/values/user123?expiration_ttl=600", "{}");
    assert_eq!(put.body["success"], true);

    let pairs = json!([
        { "key": "a", "value": "aGk=", "base64": true, "metadata": { "n": 1 } },
        { "key": "b", "value": "B" },
    ]);
    let bulk_put = call(&server, "PUT", "/bulk", &pairs.to_string());
    assert_eq!(bulk_put.status, 200);
    assert_eq!(bulk_put.body["result"]["successful_key_count"], 2);

    let value = server.call("GET", &format!("{NAMESPACE}/values/a"));
    assert_eq!(value.as_str().unwrap(), "hi");
    let metadata = call(&server, "GET", "/metadata/a", "");
    assert_eq!(metadata.body["result"], json!({ "n": 1 }));

    let bulk_get = call(&server, "POST", "/bulk/get", r#"{"keys":["b","none"]}"#);
    assert_eq!(
        bulk_get.body["result"]["values"],
        json!({ "b": "B", "none": null })
    );

    let query = json!({ "keys": ["a"], "type": "text", "withMetadata": true });
    let with_metadata = call(&server, "POST", "/bulk/get", &query.to_string());
    assert_eq!(
        with_metadata.body["result"]["values"],
        json!({ "a": { "value": "hi", "metadata": { "n": 1 } } })
    );

    assert_eq!(call(&server, "DELETE", "/bulk", r#"["b"]"#).status, 200);
    assert_eq!(call(&server, "DELETE", "/values/user123", "").status, 200);
    let list = call(&server, "GET", "/keys?prefix=", "").body;
    assert_eq!(
        list["result"],
        json!([{ "name": "a", "metadata": { "n": 1 } }])
    );
    assert_eq!(list["result_info"], json!({ "count": 1, "cursor": "" }));

    let missing = call(&server, "GET", "/values/user123", "");
    assert_eq!(missing.status, 404);
    assert_eq!(missing.body["errors"][0]["code"], 10_009);
}

/// Wrangler prompts for a login when it sees error code 10000, so unrelated failures must not use
/// that code.
#[test]
fn rejected_write_is_not_auth_error() {
    let server = Server::new(&with_namespace_line("quota.writes_per_key = '1/s'"), MANUAL);
    assert_eq!(call(&server, "PUT", "/values/k", "1").status, 200);

    let rejected = call(&server, "DELETE", "/values/k", "");
    assert_eq!(rejected.status, 429);
    assert_eq!(rejected.body["errors"][0]["code"], 429);
}

/// `wrangler kv key put --metadata` uploads the value as `multipart/form-data`.
#[test]
fn multipart_put_stores_value_and_metadata() {
    let server = Server::start(MANUAL);
    let form = "--b\r\nContent-Disposition: form-data; name=\"value\"\r\n\r\nlight\r\n--b\r\n\
                Content-Disposition: form-data; name=\"metadata\"\r\n\r\n{\"v\":2}\r\n--b--\r\n";
    let put = server
        .request("PUT", &format!("{NAMESPACE}/values/k"))
        .with_header("Content-Type", "multipart/form-data; boundary=b")
        .with_body(form);
    assert_eq!(put.send().unwrap().status_code, 200);

    let id = NAMESPACE.rsplit('/').next().unwrap();
    let response = server
        .key_request("CDG", "GET", "k")
        .with_header("EL-Namespace", id)
        .send()
        .unwrap();
    assert_eq!(response.as_str().unwrap(), "light");
    assert_eq!(response.header("CF-KV-Metadata"), Some(r#"{"v":2}"#));
}
