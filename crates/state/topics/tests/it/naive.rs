//! A naive reference matcher. It tries every way of choosing one element from each array, and
//! interprets the policy's JSON directly each time.

use std::net::Ipv4Addr;

use serde_json::{Value, json};

/// Scalar values paired with their paths.
type Leaves<'a> = Vec<(String, &'a Value)>;

pub(crate) fn is_match(policy: &Value, message: &Value) -> bool {
    let combinations = combinations(message, "");
    let all = combinations.concat();
    combinations
        .iter()
        .any(|kept| holds(policy, "", kept, &all))
}

fn combinations<'a>(value: &'a Value, path: &str) -> Vec<Leaves<'a>> {
    match value {
        Value::Array(elements) if elements.is_empty() => vec![Vec::new()],
        Value::Array(elements) => elements
            .iter()
            .flat_map(|it| combinations(it, path))
            .collect(),
        Value::Object(members) => members
            .iter()
            .fold(vec![Vec::new()], |before, (key, member)| {
                let more = combinations(member, &format!("{path}.{key}"));
                let pairs = before
                    .iter()
                    .flat_map(|one| more.iter().map(|other| [&one[..], other].concat()));
                pairs.collect()
            }),
        leaf => vec![vec![(path.to_owned(), leaf)]],
    }
}

fn holds(policy: &Value, path: &str, kept: &Leaves<'_>, all: &Leaves<'_>) -> bool {
    policy.as_object().unwrap().iter().all(|(key, rule)| {
        let below = format!("{path}.{key}");
        let Value::Array(rules) = rule else {
            return holds(rule, &below, kept, all);
        };
        rules.iter().any(|rule| {
            if key == "$or" {
                holds(rule, path, kept, all)
            } else if *rule == json!({"exists": false}) {
                all.iter()
                    .all(|(at, value)| *at != below || value.is_null())
            } else {
                kept.iter()
                    .any(|(at, value)| *at == below && matches_rule(rule, value))
            }
        })
    })
}

fn matches_rule(rule: &Value, value: &Value) -> bool {
    let (operator, operand) = match rule {
        Value::Object(members) => members.iter().next().unwrap(),
        Value::Array(rules) => return rules.iter().any(|rule| matches_rule(rule, value)),
        Value::Number(_) => return rule.as_f64() == value.as_f64(),
        _ => return rule == value,
    };
    match (operator.as_str(), value) {
        ("exists", _) => !value.is_null(),
        ("anything-but", _) => !matches_rule(operand, value),
        ("numeric", _) => operand.as_array().unwrap().chunks(2).all(|term| {
            let order = value.as_f64().partial_cmp(&term[1].as_f64()).unwrap();
            let sign = ['<', '=', '>'][(order as i8 + 1) as usize];
            value.is_number() && term[0].as_str().unwrap().contains(sign)
        }),
        (_, Value::String(text)) => match operand["equals-ignore-case"].as_str() {
            Some(operand) => matches_text(operator, &operand.to_uppercase(), &text.to_uppercase()),
            None => matches_text(operator, operand.as_str().unwrap(), text),
        },
        _ => false,
    }
}

fn matches_text(operator: &str, operand: &str, text: &str) -> bool {
    match operator {
        "prefix" => text.starts_with(operand),
        "suffix" => text.ends_with(operand),
        "equals-ignore-case" => text.to_uppercase() == operand.to_uppercase(),
        "wildcard" => glob(operand.as_bytes(), text.as_bytes()),
        _ => {
            let (network, bits) = operand.split_once('/').unwrap();
            let shift = 32 - bits.parse::<u32>().unwrap();
            let block = |text: &str| text.parse::<Ipv4Addr>().map(|it| it.to_bits() >> shift);
            block(network) == block(text)
        }
    }
}

fn glob(pattern: &[u8], text: &[u8]) -> bool {
    match pattern {
        [] => text.is_empty(),
        [b'*', rest @ ..] => (0..=text.len()).any(|at| glob(rest, &text[at..])),
        [b'\\', byte, rest @ ..] | [byte, rest @ ..] => {
            text.first() == Some(byte) && glob(rest, &text[1..])
        }
    }
}
