use serde_json::{Value, json};
use squorum_policy::{
    Claims, Identity, KeyValue, Keys, Policy, PolicyDecision, PolicyKind, Principal, Request,
    WebUser, evaluate,
};
use squorum_types::Random;

const GITHUB: &str = "token.actions.githubusercontent.com";
const ACCOUNT: &str = "111122223333";
const ACTION: &str = "sts:AssumeRoleWithWebIdentity";

fn trusting(provider: &str, action: &str, operator: &str, claim: &str, values: Value) -> Policy {
    let document = json!({"Version": "2012-10-17", "Statement": {
        "Effect": "Allow",
        "Principal": {"Federated": format!("arn:aws:iam::{ACCOUNT}:oidc-provider/{provider}")},
        "Action": action,
        "Condition": {operator: {format!("{provider}:{claim}"): values}},
    }});
    Policy::parse(&document.to_string(), PolicyKind::Trust).unwrap()
}

#[test]
fn only_a_condition_that_names_subjects_counts() {
    for (provider, operator, claim, values, is_restricted) in [
        ("id.example", "StringEquals", "sub", json!("ana"), true),
        ("Id.example/A", "StringLike", "SUB", json!("*@shop"), true),
        (
            "id.example",
            "ForAnyValue:StringLike",
            "sub",
            json!("a*"),
            true,
        ),
        ("id.example", "StringEquals", "aud", json!("ana"), false),
        ("id.example", "StringEquals", "own:sub", json!("ana"), false),
        (
            "id.example",
            "StringLike",
            "sub",
            json!(["ana", "*"]),
            false,
        ),
        ("id.example", "StringLike", "sub", json!("*:?*"), false),
        (
            "id.example",
            "StringEquals",
            "sub",
            json!("${id.example:sub}"),
            false,
        ),
        ("id.example", "StringNotEquals", "sub", json!("eve"), false),
        (
            "id.example",
            "StringEqualsIfExists",
            "sub",
            json!("ana"),
            false,
        ),
        (
            "id.example",
            "ForAllValues:StringEquals",
            "sub",
            json!("ana"),
            false,
        ),
        ("id.example", "Null", "sub", json!("false"), false),
        (GITHUB, "StringLike", "sub", json!("repo:shop/*"), true),
        (
            GITHUB,
            "StringLike",
            "sub",
            json!("repository_owner_id:7:*"),
            true,
        ),
        (GITHUB, "StringLike", "sub", json!("repo:shop*"), false),
        (
            GITHUB,
            "StringLike",
            "sub",
            json!("repo:*/app:ref:main"),
            false,
        ),
    ] {
        let policy = trusting(provider, ACTION, operator, claim, values.clone());
        let expected = (!is_restricted).then_some(provider);
        assert_eq!(
            policy.unrestricted_provider(),
            expected,
            "{operator} {claim} {values}"
        );
    }
}

#[test]
fn strangers_are_admitted_only_by_a_public_provider_without_a_customer() {
    for (provider, action, claim, is_open) in [
        (GITHUB, ACTION, "aud", true),
        (GITHUB, "sts:*role*web*", "ref", true),
        (GITHUB, "sts:TagSession", "aud", false),
        (GITHUB, ACTION, "repository_owner", false),
        (GITHUB, ACTION, "sub", false),
        ("id.example", ACTION, "aud", false),
    ] {
        let policy = trusting(provider, action, "StringEquals", claim, json!("shop"));
        assert_eq!(
            policy.admits_strangers(provider),
            is_open,
            "{action} {claim}"
        );
    }
}

#[derive(Debug)]
struct NoKeys;

impl Keys for NoKeys {
    fn value(&self, _: &str) -> Option<KeyValue<'_>> {
        None
    }
}

/// The stranger chooses the names of an organization, a repository and a branch. Only the name `shop`
/// for the organization is taken.
#[test]
fn an_accepted_policy_never_allows_another_organization() {
    const OPERATORS: [&str; 6] = [
        "StringLike",
        "StringEquals",
        "StringNotLike",
        "StringLikeIfExists",
        "ForAllValues:StringLike",
        "ForAnyValue:StringLike",
    ];
    let seed = std::env::var("SQUORUM_SEED")
        .ok()
        .map(|it| it.parse().unwrap());
    let (mut accepted, mut open) = (0, 0);
    for seed in seed.map_or(0..5_000, |seed: u64| seed..seed + 1) {
        let random = &mut Random::new(seed);
        let operator = OPERATORS[random.below(6) as usize];
        let parts = ["repo", ":", "shop", "/", "app", ":ref:", "main"];
        let pattern = String::from_iter(parts.map(|part| match random.below(8) {
            0 => "*".to_owned(),
            1 => format!("{part}*"),
            2 => "?".repeat(part.len()),
            _ => part.to_owned(),
        }));
        let policy = trusting(GITHUB, ACTION, operator, "sub", json!(pattern));
        let strangers = ["shop2/app", "evil/app", "evil/shop"];
        let is_open = (strangers.iter()).any(|it| allows(&policy, format!("repo:{it}:ref:main")));
        let is_accepted = policy.unrestricted_provider().is_none();
        assert!(
            !(is_open && is_accepted),
            "SQUORUM_SEED={seed}: {operator} {pattern}"
        );
        (accepted, open) = (accepted + u32::from(is_accepted), open + u32::from(is_open));
    }
    assert!(
        seed.is_some() || accepted.min(open) > 250,
        "{accepted} {open}"
    );
}

fn allows(policy: &Policy, subject: String) -> bool {
    let user = WebUser {
        provider: GITHUB.to_owned(),
        alias: None,
        subject,
        audience: "sts.amazonaws.com".to_owned(),
        claims: Claims::default(),
    };
    let identity = Identity::WebUser(Box::new(user));
    let decision = evaluate(&Request {
        principal: &Principal::without_policies(ACCOUNT.to_owned(), identity),
        action: ACTION,
        resource: "arn:aws:iam::111122223333:role/deploy",
        resource_account: ACCOUNT,
        resource_policy: Some(policy),
        keys: &NoKeys,
    });
    matches!(decision, PolicyDecision::Allowed(_))
}
