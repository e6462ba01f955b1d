//! Compares filter policy evaluation with a slow but simple reference implementation.

#![allow(clippy::unwrap_used)]

mod examples;
mod generator;
mod naive;

use std::time::UNIX_EPOCH;

use squorum_topics::{FilterPolicy, Filterable};
use squorum_types::Random;

const MESSAGES_PER_POLICY: u64 = 20;

#[test]
fn policies_agree_with_the_naive_matcher() {
    let is_long = std::env::var_os("SQUORUM_LONG").is_some();
    let pairs = if is_long { 1_000_000 } else { 50_000 };
    let seed = std::env::var("SQUORUM_SEED").map(|seed| seed.parse().unwrap());
    let seed = seed.unwrap_or_else(|_| UNIX_EPOCH.elapsed().unwrap().as_secs());
    let mut random = Random::new(seed);
    let (mut compared, mut matched) = (0, 0);
    while compared < pairs {
        let json = generator::policy(&mut random, 2);
        let policy = match FilterPolicy::parse(&FilterPolicy::compact(&format!("{json:#}"))) {
            Ok(policy) => policy.unwrap(),
            Err(error)
                if ["5 keys", "complex"]
                    .iter()
                    .any(|it| error.to_string().contains(it)) =>
            {
                continue;
            }
            Err(error) => panic!("seed {seed}: {json}: {error}"),
        };
        for _ in 0..MESSAGES_PER_POLICY {
            let message = generator::message(&mut random, 2);
            let mut body = Filterable::from_body(message.to_string().as_bytes());
            let is_match = policy.matches(&body);
            body.retain(|key| policy.keys().any(|it| it == key));
            assert_eq!(
                policy.matches(&body),
                is_match,
                "seed {seed}: {json} on the tested part of {message}"
            );
            assert_eq!(
                is_match,
                naive::is_match(&json, &message),
                "seed {seed}: {json} on {message}"
            );
            compared += 1;
            matched += u64::from(is_match);
        }
    }
    println!("seed {seed}: {matched} of {compared} pairs match");
    assert!(matched > pairs / 20 && matched < pairs / 2);
}
