//! Logs, histories and outputs of load tests whose content is known.

use indoc::formatdoc;

pub const HISTORY_COLUMNS: &str = "client,op,key,value,start_ns,end_ns,ok,version";

/// The last read is stale.
pub const STALE_HISTORY: [&str; 3] = [
    "a,write,k,1,0,10,ok,1",
    "a,write,k,2,20,30,ok,2",
    "b,read,k,1,40,50,ok,1",
];

/// All times in ms, not sorted: multiples of 37 reach each remainder of 101 once.
pub fn millis() -> impl Iterator<Item = u64> {
    (1..=100).map(|i| i * 37 % 101)
}

/// `head`, and a line for each time, which is made from the number of the line and the time.
pub fn lines(header: &str, format_line: impl Fn(usize, u64) -> String) -> String {
    let mut text = header.to_owned();
    for (number, time) in millis().enumerate() {
        text += &format_line(number, time);
        text.push('\n');
    }
    text
}

fn seconds(millis: u64) -> f64 {
    millis as f64 / 1e3
}

/// JSON on one line, as programs write it. No string in it may contain a blank.
pub fn compact(json: &str) -> String {
    json.split_whitespace().collect()
}

/// Written by the crate `hdrhistogram` 7.6: three intervals of 5 s with two digits, in ns.
const HDR_LOG: &str = "#[MaxValueDivisor: 1000000.000]
\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"
Tag=read,0.000,5.000,99.090,HISTFAAAAFZ4nE2IwQ1AQAAE98ZDPLwuHhLxFx8deKEE0Y8ONEAXmpJoQOK4S9jN7my2mBcrqZMXgUaK+mZf1Z7+OEouw2aYGBmonau3cyxZyLdSEuf41w9vz7EKiA==
Tag=read,5.000,5.000,100.139,HISTFAAAAFZ4nE2IqQ2AQBRE588Kgv5BgUdgMGgcoQXqgQ5ogDJwlIOlAZI9s9l5mSPTHacCWBHF1AKYZbwvzF883pa/4SPchZtj4pDo2VCDNS/v2lGFLNsCCI8LDg==
Tag=read,10.000,5.000,98.042,HISTFAAAAFZ4nF2IsQ1AUBiE732KF6X80REDaGygYgOF2io2sIAlJBYwi9YIxEPhvtx9yWXjZJIahfDYSVFbrbPqIxx7zgaLY6Cno/woMNJfjYT4wt/72nMCzDgKhA==
";

/// Formats with single requests or samples, in files that say nothing else.
pub fn samples() -> Vec<(&'static str, String)> {
    let mut samples = request_samples();
    samples.extend(access_logs());
    samples.extend(round_trip_samples());
    samples.push(("log.hlog", HDR_LOG.to_owned()));
    samples
}

/// Files of load generators, and traces.
fn request_samples() -> Vec<(&'static str, String)> {
    let k6_head = "timestamp,metric_name,method,metric_value,url\n";
    let k6_csv = lines(k6_head, |number, time| {
        let timestamp = 1_800_000_000 + number;
        let key = number % 7;
        format!("{timestamp},http_req_duration,GET,{time}.0,/{key}")
    });
    let k6_json = lines("", |number, time| {
        let second = number % 60;
        let key = number % 7;
        compact(&formatdoc! {r#"
            {{"metric": "http_req_duration", "type": "Point", "data": {{
              "time": "2026-12-21T01:00:{second:02}.5Z",
              "value": {time},
              "tags": {{"method": "GET", "url": "/{key}"}}
            }}}}
        "#})
    });
    let hey = lines("offset,response-time,status-code\n", |number, time| {
        format!("{number},{:.4},200", seconds(time))
    });
    let pgbench = lines("", |number, time| {
        let micros = time * 1000 + 1000;
        let timestamp = 1_800_000_000 + number;
        format!("0 {number} {micros} 0 {timestamp} 0 1000")
    });
    let spans = lines("", |number, time| {
        let start = 1_797_811_200_000_000_000 + number as u64 * 100_000_000;
        let end = start + time * 1_000_000;
        let name = format!(r#""spanId":"{number}","parentSpanId":"x","name":"SELECT t","kind":3"#);
        let times = format!(r#""startTimeUnixNano":"{start}","endTimeUnixNano":"{end}""#);
        format!(r#"{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{{{name},{times}}}]}}]}}]}}"#)
    });

    vec![
        ("k6.csv", k6_csv),
        ("k6.json", k6_json),
        ("hey", hey),
        ("pgbench", pgbench),
        ("spans", spans),
    ]
}

/// A log in the combined format. Each line ends with fields that contain the time.
fn access_log(extra_fields: impl Fn(u64) -> String) -> String {
    lines("", |number, time| {
        let address = format!("10.0.0.{}", number % 2);
        let date = format!("21/Dec/2026:08:40:{:02} +0530", number % 60);
        let extra = extra_fields(time);
        format!(r#"{address} - - [{date}] "GET /{number} HTTP/1.1" 200 512 "-" "a b" {extra}"#)
    })
}

/// Logs of web servers.
fn access_logs() -> Vec<(&'static str, String)> {
    let nginx = access_log(|time| format!(r#"rt=9.000 urt="{:.3}""#, seconds(time)));
    let apache = access_log(|time| (time * 1000).to_string());
    let ingress =
        access_log(|time| format!(r#"[kv] 10.0.0.1:80 0.000, {:.3} 200 "-""#, seconds(time)));
    let apache_with_host = access_log(|time| format!("{} kv.example", time * 1000));

    vec![
        ("nginx", nginx),
        ("apache", apache),
        ("nginx-ingress", ingress),
        ("apache-host", apache_with_host),
    ]
}

/// Output of tools that measure round trips.
fn round_trip_samples() -> Vec<(&'static str, String)> {
    let ping_head = "PING b.example (10.0.0.1) 56(84) bytes of data.\n";
    let ping = lines(ping_head, |number, time| {
        let sequence = number + 1;
        format!("64 bytes from b.example: icmp_seq={sequence} ttl=61 time={time}.0 ms")
    });
    let windows_head = "\nPing wird ausgeführt für b.example [10.0.0.1] mit 32 Bytes Daten:\n";
    let ping_on_windows = lines(windows_head, |_, time| {
        format!("Antwort von 10.0.0.1: Bytes=32 Zeit={time}ms TTL=61")
    });
    let fping_lines = lines("", |number, time| {
        format!("b.example : [{number}], 64 bytes, {time}.0 ms (50.5 avg, 0% loss)")
    });
    let fping_times: String = millis().map(|time| format!(" {time}.00")).collect();
    let curl_table = lines("time_connect;pop;time_namelookup\n", |_, time| {
        format!("{:.3};b;0.000", seconds(time))
    });
    let curl_names = lines("", |_, time| {
        format!(
            "time_namelookup: 0.000\n  time_connect: {:.3}",
            seconds(time)
        )
    });

    vec![
        ("ping", ping),
        ("ping-windows", ping_on_windows),
        ("fping-c", fping_lines),
        ("fping", format!("b.example :{fping_times}\n")),
        ("curl", curl_table),
        ("curl-names", curl_names),
    ]
}

/// A request at this second after 8:00 on a day of December, followed by the user's own fields.
pub fn line(address: &str, day: u32, second: usize, extra_fields: &str) -> String {
    format!(
        "{address} - - [{day:02}/Dec/2026:08:{:02}:{:02} +0000] \"GET /k HTTP/1.1\" 200 512 \"-\" \"c\" {extra_fields}\n",
        second / 60,
        second % 60
    )
}

/// 10 requests a second for 200 s.
pub fn log() -> String {
    (0..2000)
        .map(|index| line("10.0.0.1", 21, index / 10, "0.010"))
        .collect()
}
