//! Generates random policies and messages. Both draw on a small set of keys and values so that
//! matches are common.

use serde_json::{Value, json};
use squorum_types::Random;

const KEYS: [&str; 6] = ["a", "a", "b", "b", "a.b", "ab"];
const TEXTS: [&str; 10] = [
    "", "a", "A", "ab", "aba", "a*", "é \"\\", "1", "10.0.0.7", "10.0.1.7",
];

fn pick<T: Clone>(random: &mut Random, values: &[T]) -> T {
    values[random.below(values.len() as u64) as usize].clone()
}

fn several<T>(random: &mut Random, most: u64, make: impl Fn(&mut Random) -> T) -> Vec<T> {
    (0..=random.below(most)).map(|_| make(random)).collect()
}

pub(crate) fn policy(random: &mut Random, depth: u32) -> Value {
    Value::from_iter(several(random, 2, |random| match random.below(5) {
        0 if depth > 0 => (
            "$or",
            json!([policy(random, depth - 1), policy(random, depth - 1)]),
        ),
        1 if depth > 0 => (pick(random, &KEYS), policy(random, depth - 1)),
        _ => (pick(random, &KEYS), several(random, 3, matcher).into()),
    }))
}

fn matcher(random: &mut Random) -> Value {
    match random.below(11) {
        0 => json!({"exists": random.once_in(2)}),
        1 => json!({"cidr": pick(random, &["10.0.0.0/24", "10.0.1.1/23"])}),
        2 => json!({"numeric": [pick(random, &["<", "<=", "=", ">", ">="]), number(random)]}),
        3 => json!({"numeric": [pick(random, &[">", ">="]), 0, pick(random, &["<", "<="]), 1.5]}),
        4 => json!({"anything-but": several(random, 2, number)}),
        5 => json!({"anything-but": pick(random, &TEXTS)}),
        6 => json!({"anything-but": text_matcher(random)}),
        7 | 8 => text_matcher(random),
        _ => leaf(random),
    }
}

fn text_matcher(random: &mut Random) -> Value {
    let (end, text) = (pick(random, &["prefix", "suffix"]), pick(random, &TEXTS));
    match random.below(4) {
        0 => json!({end: text}),
        1 => json!({end: {"equals-ignore-case": text}}),
        2 => json!({"equals-ignore-case": text}),
        _ => {
            json!({"wildcard": pick(random, &["*", "a*a", "*b*", "a\\*", "*a*a*", "ab*ba", "*\\\\"])})
        }
    }
}

fn number(random: &mut Random) -> Value {
    pick(
        random,
        &[json!(-1), json!(0), json!(1), json!(1.0), json!(1.5)],
    )
}

fn leaf(random: &mut Random) -> Value {
    match random.below(6) {
        0 => pick(random, &[json!(null), json!(true), json!(false)]),
        1 | 2 => number(random),
        _ => pick(random, &TEXTS).into(),
    }
}

pub(crate) fn message(random: &mut Random, depth: u32) -> Value {
    Value::from_iter(several(random, 4, |random| {
        (pick(random, &KEYS), value(random, depth))
    }))
}

fn value(random: &mut Random, depth: u32) -> Value {
    match random.below(10) {
        0 | 1 if depth > 0 => message(random, depth - 1),
        2 if depth > 0 => several(random, 3, |random| message(random, depth - 1)).into(),
        3 if depth > 0 => several(random, 3, |random| value(random, depth - 1)).into(),
        4 => pick(random, &[json!([]), json!({})]),
        _ => leaf(random),
    }
}
