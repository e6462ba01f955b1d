use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde_json::Value;
use squorum_policy::{
    AttachedPolicy, KeyValue, Keys, Policy, PolicyDecision, PolicyKind, Request, evaluate,
};
use squorum_types::Random;

use crate::generator;
use crate::naive::{self, Call, Documents};

#[derive(Debug)]
struct GivenKeys<'a>(&'a BTreeMap<String, (bool, Vec<String>)>);

impl Keys for GivenKeys<'_> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let (is_set, values) = self.0.get(name)?;
        let mut values = values.iter().map(|value| Cow::Borrowed(value.as_str()));
        match is_set {
            true => Some(KeyValue::Set(values.collect())),
            false => values.next().map(KeyValue::One),
        }
    }
}

fn evaluated(documents: &Documents, call: &Call) -> &'static str {
    let parse = |document: &Option<Value>, kind| {
        let document = document.as_ref()?;
        let policy = Policy::parse(&document.to_string(), kind);
        Some(policy.unwrap_or_else(|error| panic!("{error}: {document}")))
    };
    let attached = |document| {
        let policy = parse(document, PolicyKind::Identity)?;
        Some(AttachedPolicy {
            name: "policy".to_owned(),
            is_managed: false,
            policy: Arc::new(policy),
        })
    };
    let mut caller = call.caller.clone();
    caller.policies = attached(&documents.identity).into_iter().collect();
    caller.boundary = attached(&documents.boundary);
    caller.session_policies = attached(&documents.session).map(|policy| vec![policy]);
    let decision = evaluate(&Request {
        principal: &caller,
        action: &call.action,
        resource: &call.resource,
        resource_account: &call.owner,
        resource_policy: parse(&documents.resource, PolicyKind::Resource).as_ref(),
        keys: &GivenKeys(&call.keys),
    });
    match decision {
        PolicyDecision::Allowed(_) => "yes",
        PolicyDecision::Denied(_) => "deny",
        PolicyDecision::NotAllowed(_) => "no",
    }
}

/// Returns a copy of `documents` with a random statement added to one of the existing policies.
fn with_one_more(documents: &Documents, random: &mut Random, effect: &str) -> Documents {
    let mut documents = documents.clone();
    let places = [
        (documents.resource.as_mut(), true),
        (documents.identity.as_mut(), false),
        (documents.boundary.as_mut(), false),
        (documents.session.as_mut(), false),
    ];
    let places = places.into_iter();
    let mut places: Vec<_> = places
        .filter_map(|(place, kind)| Some((place?, kind)))
        .collect();
    if !places.is_empty() {
        let (document, names_principals) =
            places.swap_remove(random.below(places.len() as u64) as usize);
        let statement = generator::statement(random, effect, names_principals);
        document["Statement"]
            .as_array_mut()
            .unwrap()
            .insert(0, statement);
    }
    documents
}

/// Compares the evaluator with the reference implementation. Also checks that adding a `Deny` never
/// grants access and that adding an `Allow` never removes access.
#[test]
fn random_policies() {
    let seed = std::env::var("SQUORUM_SEED")
        .ok()
        .map(|seed| seed.parse().unwrap());
    let count = if std::env::var_os("SQUORUM_LONG").is_some() {
        1_000_000
    } else {
        20_000
    };
    let seeds = seed.map_or(0..count, |seed: u64| seed..seed + 1);
    let mut decisions: HashMap<&str, u64> = HashMap::new();
    for seed in seeds {
        let random = &mut Random::new(seed);
        let documents = generator::documents(random);
        let call = generator::call(random, &documents);
        let decision = evaluated(&documents, &call);
        let expected = naive::decision(&documents, &call);
        assert_eq!(
            decision, expected,
            "SQUORUM_SEED={seed}: {documents:#?} {call:#?}"
        );
        let denied_more = evaluated(&with_one_more(&documents, random, "Deny"), &call);
        let is_widened = decision != "yes" && denied_more == "yes";
        assert!(
            !is_widened,
            "SQUORUM_SEED={seed}: adding a Deny granted access"
        );
        let allowed_more = evaluated(&with_one_more(&documents, random, "Allow"), &call);
        let is_narrowed = decision == "yes" && allowed_more != "yes";
        assert!(
            !is_narrowed,
            "SQUORUM_SEED={seed}: adding an Allow removed access"
        );
        *decisions.entry(decision).or_default() += 1;
    }
    println!("{decisions:?}");
    // Check that all three decisions are common. Otherwise the generated policies rarely match, and
    // the test proves little.
    let rare = |decision| {
        decisions
            .get(decision)
            .is_none_or(|found| *found < count / 20)
    };
    assert!(
        seed.is_some() || !["yes", "no", "deny"].into_iter().any(rare),
        "{decisions:?}"
    );
}
