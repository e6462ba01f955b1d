//! Implements the fuzz target in `fuzz/`. A unit test also runs the same code on the saved corpus.

use std::sync::Arc;

use crate::{
    AttachedPolicy, Identity, KeyValue, Keys, Policy, PolicyDecision, PolicyKind, Principal,
    Request, evaluate,
};

const ACCOUNT: &str = "111122223333";
const QUEUE: &str = "arn:aws:sqs:us-east-1:111122223333:ana-queue";

/// A request context in which every condition key has a value.
struct AllKeys;

impl Keys for AllKeys {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        Some(match name {
            "aws:tagkeys" => KeyValue::Set(vec!["env".into(), "cost".into()]),
            "aws:currenttime" => KeyValue::One("2026-01-02T03:04:05Z".into()),
            "aws:sourceip" => KeyValue::One("192.0.2.7".into()),
            "aws:securetransport" => KeyValue::One("true".into()),
            _ => KeyValue::One("10".into()),
        })
    }
}

/// Parses the input as each kind of policy and evaluates it for each kind of principal. Returns
/// `true` if the input is a valid policy of any kind.
///
/// Panics if [`Policy::parse`] and [`Policy::parse_stored`] interpret a valid queue policy
/// differently.
pub fn policy(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else {
        return false;
    };
    let stored = Policy::parse_stored(text);
    let stored_decisions = decisions(Some(&stored), None);
    let resource = Policy::parse(text, PolicyKind::Resource);
    if let Ok(resource) = &resource {
        assert_eq!(decisions(Some(resource), None), stored_decisions, "{text}");
        assert_eq!(
            resource.public_statements(),
            stored.public_statements(),
            "{text}"
        );
        assert_eq!(resource.principals(), stored.principals(), "{text}");
    }
    let trust = Policy::parse(text, PolicyKind::Trust);
    if let Ok(trust) = &trust {
        decisions(Some(trust), None);
    }
    let identity = Policy::parse(text, PolicyKind::Identity).map(Arc::new);
    if let Ok(identity) = &identity {
        decisions(None, Some(identity));
    }
    resource.is_ok() || trust.is_ok() || identity.is_ok()
}

fn decisions(resource_policy: Option<&Policy>, own: Option<&Arc<Policy>>) -> Vec<PolicyDecision> {
    let attached = own.map(|policy| AttachedPolicy {
        name: "policy".to_owned(),
        is_managed: false,
        policy: Arc::clone(policy),
    });
    let callers = callers().into_iter().map(|caller| Principal {
        policies: attached.iter().cloned().collect(),
        boundary: attached.clone(),
        ..caller
    });
    let mut decisions = Vec::new();
    for principal in callers {
        for action in [
            "sqs:SendMessageBatch",
            "sqs:SetQueueAttributes",
            "sts:AssumeRole",
        ] {
            decisions.push(evaluate(&Request {
                principal: &principal,
                action,
                resource: QUEUE,
                resource_account: ACCOUNT,
                resource_policy,
                keys: &AllKeys,
            }));
        }
    }
    decisions
}

fn callers() -> [Principal; 5] {
    let with = |identity| Principal::without_policies(ACCOUNT.to_owned(), identity);
    let user = with(Identity::User {
        name: "ana".to_owned(),
        arn: format!("arn:aws:iam::{ACCOUNT}:user/ana"),
        id: "AIDAANA".to_owned(),
    });
    let session = with(Identity::Session {
        arn: format!("arn:aws:sts::{ACCOUNT}:assumed-role/R/S"),
        role_arn: format!("arn:aws:iam::{ACCOUNT}:role/R"),
        role_id: "AROAR".to_owned(),
        session: "S".to_owned(),
    });
    let service = Principal {
        account: String::new(),
        ..with(Identity::Service {
            name: "sns.amazonaws.com".to_owned(),
            source_arn: format!("arn:aws:sns:us-east-1:{ACCOUNT}:t"),
            source_account: ACCOUNT.to_owned(),
        })
    };
    let session = Principal {
        token_issued_at_ms: Some(1_767_323_040_000),
        tags: vec![("team".to_owned(), "a*".to_owned())],
        ..session
    };
    [
        Principal::anonymous(),
        Principal::root(ACCOUNT),
        user,
        session,
        service,
    ]
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn the_fuzz_corpus_passes() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/policy_evaluation");
        let mut valid = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            valid += u64::from(super::policy(&input));
        }
        assert!(valid > 10, "only {valid} inputs were valid policies");
    }
}
