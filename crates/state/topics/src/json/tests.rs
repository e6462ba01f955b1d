use serde_json::json;

use super::*;

fn parse(text: &str) -> Option<serde_json::Value> {
    Some(tree(Document::parse(text)?.root()))
}

fn tree(node: Node<'_>) -> serde_json::Value {
    match node.value() {
        Value::Null => json!(null),
        Value::Boolean(value) => json!(value),
        Value::Number(text) => serde_json::from_str(text).unwrap_or_else(|_| json!(number(text))),
        Value::String(text) => json!(text),
        Value::Array(elements) => elements.map(tree).collect(),
        Value::Object(all) => all.members().map(|(key, it)| (key, tree(it))).collect(),
    }
}

#[test]
fn the_index_takes_at_most_three_times_the_memory_of_the_text() {
    for element in ["0", "{}", "[]", r#"{"":0}"#, r#"{"":[]}"#, "[[[0]]]"] {
        let text = format!("[{}]", vec![element; 1_000].join(","));
        let bytes = Document::parse(&*text).map(|it| size_of_val(&it.index[..]));
        assert!(
            bytes.is_some_and(|bytes| bytes <= 3 * text.len()),
            "{element}"
        );
    }
}

#[test]
fn tokens_are_counted_in_any_text() {
    assert_eq!(count_tokens(r#"{"a,[": [1, true, {}]}"#), 6);
    assert_eq!(count_tokens(r#"é"\"#), 3);
}

#[test]
fn ordinary_documents_are_built_as_serde_json_builds_them() {
    let text = r#" {"a": [1, -2.5e3, {"b": null, "": ""}], "c\"]": true, "d": {}, "a2": [],
                    "e": "é\u00e9,:", "d": {"last": false}} "#;
    assert_eq!(parse(text), serde_json::from_str(text).ok());
}

#[test]
fn valid_documents_that_serde_json_rejects_are_parsed() {
    let text = r#"{"\udc00": "a\ud83d\n\\u\ud83d\ude00", "n": [1e999, [-1e999], 0e99999999999]}"#;
    let expected = json!({"\u{fffd}": "a\u{fffd}\n\\u😀", "n": [f64::MAX, f64::MIN, 0.0]});
    assert_eq!(parse(text), Some(expected));
}

#[test]
fn nesting_is_unlimited() {
    let nested = |open: &str, close: &str| open.repeat(100_000) + "1" + &close.repeat(100_000);
    let (arrays, objects) = (nested("[", "]"), nested(r#"{"a":"#, "}"));
    let value = parse(&format!(r#"{{"a": {arrays}, "o": {objects}, "k": "v"}}"#));
    let members = value.map(|value| (value["a"].clone(), value["k"].clone()));
    assert_eq!(members, Some((json!([1]), json!("v"))));
}

#[test]
fn retaining_keys_removes_the_other_members_at_every_depth() {
    let deep = r#"{"a":"#.repeat(1_000) + "1" + &"}".repeat(1_000);
    let kept = r#"{"a":[1,{"a":"x"},{}],"b":{}}"#;
    let text = format!(r#"{{"z":{deep},"\u0061":[1,[{{"z":2,"a":"x"}}],{{}}],"b":{{"z":[]}}}}"#);
    let retain = |text: &str| {
        let mut document = Document::parse(text)?;
        let bytes = document.retain(&|key| key != "z");
        Some((tree(document.root()), bytes < 2 * kept.len()))
    };
    assert_eq!(retain(&text), parse(kept).zip(Some(true)));
    assert_eq!(retain(&deep), parse(&deep).zip(Some(false)));
}

#[test]
fn invalid_documents_are_rejected() {
    for text in [
        "",
        r#"{"a": 1e999"#,
        r#"{"a" 1e999}"#,
        "[1e999,]",
        "[1e999] x",
        r#""\ud8""#,
    ] {
        assert_eq!(parse(text), None, "{text}");
    }
}
