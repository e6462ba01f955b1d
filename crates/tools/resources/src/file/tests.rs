#![allow(clippy::unwrap_used)]

use serde_json::json;

use super::*;

#[track_caller]
fn assert_mistake(text: &str, line: usize, part: &str) {
    let mistakes = parse("file", text.as_bytes()).unwrap_err();
    assert!(
        matches!(&mistakes[..], [it] if it.line == line && it.message.contains(part)),
        "{text}\n{mistakes:?}"
    );
}

#[test]
fn a_wrong_name_is_reported_with_its_line_and_the_nearest_valid_one() {
    assert_mistake("\n[queue.a]", 2, "did you mean `queues`?");
    assert_mistake("[queues.a]\n\nvisiblity = 1", 3, "`visibility-timeout`?");
    assert_mistake(
        "[queues.a]\nretention = 60",
        2,
        "`message-retention-period`?",
    );
    assert_mistake("[queues.a]\nRedrivePolicy = ''", 2, "`dead-letter-queue`?");
    assert_mistake("[queues.a]\nredrive-permission = 'deny'", 2, "`denyAll`?");
    assert_mistake("[[topics.t.subscription]]", 1, "`subscriptions`?");
    assert_mistake("[queues.a.fifo]", 1, "[queues.\"a.fifo\"]");
    assert_mistake(
        "[queues.orders]\n[queues.jobs]\n[[topics.t.subscriptions]]\nqueue = 'order'",
        4,
        "`orders`?",
    );
    assert_mistake("[topics.t]\npolicy.Id = '${acount}'", 2, "`${account}`?");
    assert_mistake(
        "{\"queues\": {\n\"a\": {\n\"delay\":\n1}}}",
        3,
        "`delay-seconds`?",
    );
}

#[test]
fn yaml_is_named_as_the_cause() {
    let mistakes = parse("queues.YML", b"queues:\n  orders: {}\n").unwrap_err();
    assert!(mistakes[0].message.starts_with("YAML is not supported"));
}

#[test]
fn a_value_is_never_converted_or_dropped_silently() {
    assert_mistake(
        "[queues.a]\nmaximum-message-size = '2,048'",
        2,
        "but is the string \"2,048\"",
    );
    assert_mistake("[queues.a]\ndelay-seconds = 1.5", 2, "from 0 to 900");
    assert_mistake("[queues.a]\ndelay-seconds = '1h'", 2, "is 3600 seconds");
    assert_mistake("[queues.a]\ndelay-seconds = 5m", 2, "in quotes");
    assert_mistake("[queues.a]\ntags.version = 1.10", 2, "must be a string");
    assert_mistake("[queues.a]\npaused = 2030-01-02", 2, "paused");
    assert_mistake("[queues.a]\n[queues.a]", 2, "duplicate key");
    assert_mistake(
        "{\"queues\": {\"a\": {},\n\"a\": {}}}",
        2,
        "duplicate key `a`",
    );
    assert_mistake(
        "{\"queues\": {\"a\": {\"delay-seconds\": null}}}",
        1,
        "but is null",
    );
    assert_mistake(" \n", 1, "empty");
    assert_mistake("{}\n{}", 2, "trailing characters");
    assert_mistake(
        "[queues.a]\npolicy = '{\"Id\": 1, \"Id\": 2}'",
        2,
        "duplicate key",
    );
    let latin = parse("file", b"# caf\xe9\n[topics.t]\ndisplay-name = 'caf\xe9'").unwrap_err();
    assert_eq!(latin[0].line, 3);
}

#[test]
fn settings_that_an_endpoint_would_reject_are_found_first() {
    let statement = "{ Effect = 'Allow', Principal = '*', Action = 'sqs:Sned', Resource = '*' }";
    assert_mistake(
        &format!("[queues.a]\npolicy.Statement = {statement}"),
        2,
        "sqs:Sned",
    );
    assert_mistake(
        "[topics.t]\ndelivery-policy.http.defaultHealthyRetryPolicy.numRetries = 1",
        2,
        "minDelayTarget",
    );
    let subscription = "[[topics.t.subscriptions]]\nqueue = 'a'\n";
    assert_mistake(
        "[queues.a]\nmax-receive-count = 1",
        2,
        "requires dead-letter-queue",
    );
    assert_mistake("[queues.a]\ndeduplication-scope = 'queue'", 2, "FIFO");
    assert_mistake(
        "[queues.a]\ndead-letter-queue = 'b'\nmax-receive-count = 1\n[queues.b]\nredrive-permission = 'denyAll'",
        1,
        "redrive-permission",
    );
    assert_mistake(
        &format!("[queues.a]\n{subscription}{subscription}"),
        4,
        "already declared on line 2",
    );
    assert_mistake(
        &format!("[queues.a]\n{subscription}filter-policy.a.b = [1]"),
        4,
        "MessageBody",
    );
    assert_mistake(
        "[queues.a]\n[[mappings]]\nqueue = 'a'\nfunction = 'f'\nbatch-size = 11",
        5,
        "window",
    );
}

#[test]
fn a_schedule_that_an_endpoint_would_reject_is_a_mistake() {
    let check = |name: &str, expression: &str, rest: &str, line, part| {
        let header = format!("[queues.a]\n[topics.t]\n[schedules.'{name}']");
        assert_mistake(
            &format!("{header}\nexpression = '{expression}'\n{rest}"),
            line,
            part,
        );
    };
    let (daily, queue) = ("rate(1 day)", "queue = 'a'");
    check("s", "at(2030-01-01T00:00:00)", queue, 4, "at() is not");
    check("s", "cron(0 3 * * *)", queue, 4, "six fields");
    check("s s", daily, queue, 3, "invalid schedule name");
    check("g/s", daily, queue, 3, "group is not declared");
    check("s", daily, "", 3, "exactly one of");
    check("s", daily, "queue = 'a'\ntopic = 't'", 3, "exactly one of");
    check("s", daily, "topic = 'a'", 5, "topic `a` is not declared");
    check("s", daily, "queue = 'a'\ntime-zone = 'Mars'", 6, "Mars");
    check("s", daily, "queue = 'a'\nend-date = '2030'", 6, "offset");
    check("s", daily, "queue = 'a'\nrole = ''", 6, "name or ARN");
    check("s", daily, "queue = 'a'\ngroup = 'g'", 6, "GROUP/s");
}

#[test]
fn both_formats_preserve_unusual_text() {
    let text = "'''\"\\\n\r\u{7f}\u{1b}\u{202e}\u{feff}\u{fffd}é😀";
    let file = json!({"account": "111111111111", "region": "eu-west-1", "queues": {"a.fifo": {"tags": {"a b": "é"}}}, "topics": {"t": {
        "display-name": text,
        "data-protection-policy": {"Name": text.repeat(9)},
        "subscriptions": [{"url": "http://host", "filter-policy": {text: [text, null, 1.5]}}],
    }}, "mappings": [{"queue": "a.fifo", "function": "f", "filters": [{"body": [text]}]}],
    "schedule-groups": {"a.b": {}},
    "schedules": {"a.b/c": {"expression": "rate(1 day)", "topic": "t", "input": text}}});
    let resources = read::resources(&json::parse(&file.to_string()).unwrap()).unwrap();
    let nothing = Resources::default();
    assert_eq!(
        parse("file", to_toml(&nothing).as_bytes()).unwrap(),
        nothing
    );
    for written in [to_toml(&resources), to_json(&resources)] {
        assert_eq!(
            parse("file", written.as_bytes()).unwrap(),
            resources,
            "{written}"
        );
    }
}

#[test]
fn every_notation_of_a_control_gives_the_same_setting() {
    let read = |line: &str| parse("file", format!("[queues.a]\n{line}").as_bytes()).unwrap();
    for (one, other) in [
        (
            "retry-delay = 'min=60s'",
            "retry-delay = 'factor=2 max=15m min=1m'",
        ),
        (
            "paused = '2030-01-01T01:00:00+01:00'",
            "paused = '2030-01-01T00:00:00Z'",
        ),
        ("paused = false", "paused = 'off'"),
        ("max-rate = ''", "max-rate = 'off'"),
        ("max-in-flight = 20", "max-in-flight = '20'"),
    ] {
        assert_eq!(read(one), read(other));
        let written = to_toml(&read(one));
        assert_eq!(parse("file", written.as_bytes()).unwrap(), read(one));
    }
}

#[test]
fn an_invalid_or_misplaced_control_is_a_mistake() {
    assert_mistake("[queues.a]\nmax-rate = 14", 2, "max-rate");
    assert_mistake("[queues.a]\nmax-in-flight = 0", 2, "max-in-flight");
    assert_mistake("[queues.a]\npaused = 'soon'", 2, "paused");
    let tag = "[queues.a]\ntags.'squorum:control:max-rate' = '14/s'";
    assert_mistake(tag, 2, "did you mean `max-rate`?");
    let tags = String::from_iter((0..50).map(|it| format!("tags.t{it} = ''\n")));
    assert_mistake(&format!("[queues.a]\n{tags}paused = true"), 2, "50 tags");
}

#[test]
fn ordinary_notations_give_the_same_settings() {
    let read = |lines: &str| parse("file", format!("[queues.a]\n{lines}").as_bytes()).unwrap();
    for number in (1..=900).step_by(29) {
        for key in [
            "delay-seconds",
            "max-in-flight",
            "dead-letter-queue = 'a'\nmax-receive-count",
        ] {
            for form in ["'N'", "N.0", "'N.0'", "' N '", "+N"] {
                let written = form.replace('N', &number.to_string());
                assert_eq!(
                    read(&format!("{key} = {written}")),
                    read(&format!("{key} = {number}"))
                );
            }
        }
    }
    let schedule = "[schedules.s]\nqueue = 'a'\nexpression = 'rate(1 day)'\n";
    for key in ["paused".to_owned(), format!("{schedule}end-date")] {
        let expected = read(&format!("{key} = '2090-01-01T00:00:00Z'"));
        for time in [
            "'2090-01-01T01:00:00+0100'",
            "'2090-01-01 01:00+01'",
            "2090-01-01T01:00:00+01:00",
        ] {
            assert_eq!(read(&format!("{key} = {time}")), expected);
        }
    }
    assert_eq!(
        read(&format!("{schedule}enabled = 'False'")),
        read(&format!("{schedule}enabled = false"))
    );
}
