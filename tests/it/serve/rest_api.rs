//! The REST API as `wrangler kv` uses it.

use serde_json::{Value, json};

use super::server::{Server, json};

const NAMESPACE: &str =
    "/client/v4/accounts/any/storage/kv/namespaces/0f2ac74b498b48028cb68387c421e279";

/// Sends a request and returns the status and the parsed answer.
fn call(server: &Server, method: &str, path: &str, body: &str) -> (u16, Value) {
    let answer = server
        .request(method, &format!("{NAMESPACE}{path}"))
        .with_body(body)
        .send()
        .unwrap();
    (answer.status_code, json(&answer))
}

/// The commands `wrangler kv key` and `wrangler kv bulk`, by their recorded requests.
#[test]
fn keys_are_put_read_listed_and_deleted() {
    let server = Server::start("--clock manual --no-traffic");
    assert_eq!(
        call(&server, "PUT", "/values/user123?expiration_ttl=600", "{}").1["success"],
        true
    );

    let pairs = json!([{ "key": "a", "value": "aGk=", "base64": true, "metadata": { "n": 1 } }, { "key": "b", "value": "B" }]);
    let (status, answer) = call(&server, "PUT", "/bulk", &pairs.to_string());
    assert_eq!(
        (status, &answer["result"]["successful_key_count"]),
        (200, &2.into())
    );

    let value = server
        .request("GET", &format!("{NAMESPACE}/values/a"))
        .send()
        .unwrap();
    assert_eq!(value.as_str().unwrap(), "hi");
    assert_eq!(
        call(&server, "GET", "/metadata/a", "").1["result"],
        json!({ "n": 1 })
    );

    let (_, several) = call(&server, "POST", "/bulk/get", r#"{"keys":["b","none"]}"#);
    assert_eq!(
        several["result"]["values"],
        json!({ "b": "B", "none": null })
    );

    let query = json!({ "keys": ["a"], "type": "text", "withMetadata": true });
    let (_, described) = call(&server, "POST", "/bulk/get", &query.to_string());
    assert_eq!(
        described["result"]["values"],
        json!({ "a": { "value": "hi", "metadata": { "n": 1 } } })
    );
    assert_eq!(call(&server, "DELETE", "/bulk", r#"["b"]"#).0, 200);
    assert_eq!(call(&server, "DELETE", "/values/user123", "").0, 200);

    let (_, list) = call(&server, "GET", "/keys?prefix=", "");
    assert_eq!(
        list["result"],
        json!([{ "name": "a", "metadata": { "n": 1 } }])
    );
    assert_eq!(list["result_info"], json!({ "count": 1, "cursor": "" }));

    let (status, missing) = call(&server, "GET", "/values/user123", "");
    assert_eq!(
        (status, &missing["errors"][0]["code"]),
        (404, &10_009.into())
    );
}

/// wrangler asks for a new login after the code 10000, so other failures have other codes.
#[test]
fn a_rejected_write_is_no_failed_login() {
    let scenario =
        super::SCENARIO.replace("keys.count", "quota.writes_per_key = \"1/s\"\nkeys.count");
    let server = Server::of(&scenario, "--clock manual --no-traffic");
    assert_eq!(call(&server, "PUT", "/values/k", "1").0, 200);
    let (status, rejected) = call(&server, "DELETE", "/values/k", "");
    assert_eq!((status, &rejected["errors"][0]["code"]), (429, &429.into()));
}

/// `wrangler kv key put --metadata` sends a form.
#[test]
fn a_form_contains_value_and_metadata() {
    let server = Server::start("--clock manual --no-traffic");
    let form = "--b\r\nContent-Disposition: form-data; name=\"value\"\r\n\r\nlight\r\n--b\r\n\
                Content-Disposition: form-data; name=\"metadata\"\r\n\r\n{\"v\":2}\r\n--b--\r\n";
    let put = server.request("PUT", &format!("{NAMESPACE}/values/k"));
    let put = put
        .with_header("Content-Type", "multipart/form-data; boundary=b")
        .with_body(form);
    assert_eq!(put.send().unwrap().status_code, 200);

    let id = NAMESPACE.rsplit('/').next().unwrap();
    let found = server
        .at("CDG", "GET", "k")
        .with_header("EL-Namespace", id)
        .send()
        .unwrap();
    assert_eq!(
        (found.as_str().unwrap(), found.header("CF-KV-Metadata")),
        ("light", Some("{\"v\":2}"))
    );
}
