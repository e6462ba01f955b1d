//! Compares filter policy evaluation with a slow but simple reference implementation.

#![allow(clippy::unwrap_used)]

mod examples;
mod generator;
mod naive;

use std::time::UNIX_EPOCH;

use squorum_topics::{FilterPolicy, Filterable};
use squorum_types::Random;

const MESSAGES_OF_A_POLICY: u64 = 20;

#[test]
fn policies_take_what_the_naive_matcher_takes() {
    let is_long = std::env::var_os("SQUORUM_LONG").is_some();
    let pairs = if is_long { 1_000_000 } else { 50_000 };
    let seed = std::env::var("SQUORUM_SEED").map(|seed| seed.parse().unwrap());
    let seed = seed.unwrap_or_else(|_| UNIX_EPOCH.elapsed().unwrap().as_secs());
    let mut random = Random::new(seed);
    let (mut compared, mut taken) = (0, 0);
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
        for _ in 0..MESSAGES_OF_A_POLICY {
            let message = generator::message(&mut random, 2);
            let takes = policy.takes(&Filterable::of_body(message.to_string().as_bytes()));
            assert_eq!(
                takes,
                naive::takes(&json, &message),
                "seed {seed}: {json} on {message}"
            );
            compared += 1;
            taken += u64::from(takes);
        }
    }
    println!("seed {seed}: {taken} of {compared} pairs match");
    assert!(taken > pairs / 20 && taken < pairs / 2);
}
