//! A compact notation for policies and requests in tests. For example, this is a queue policy:
//!
//! ```text
//! q: Allow user:ana,role:R Send on jobs if StringEquals SourceVpc vpc-1 and Bool SecureTransport true
//! ```
//!
//! The prefix gives the policy type: `q:` for a queue policy, `t:` for a trust policy, `i:` for an
//! identity-based policy, `b:` for a permissions boundary and `s:` for a session policy. The last
//! three have no principals. `i-2008:` selects the 2008 version of the policy language.
//!
//! Statements are separated by `;` and policies by ` + `. A `!` before a list selects the negated
//! element, such as `NotAction`. The resource is the queue `q` unless an `on` clause is present.
//!
//! A request such as `S Send jobs SourceVpc=vpc-1` consists of the caller, the action, an optional
//! queue name (`q` by default) and any condition keys.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};
use squorum_policy::{
    AttachedPolicy, Identity, KeyValue, Keys, Policy, PolicyDecision, PolicyKind, Principal,
    Request, evaluate,
};

/// The account that owns all queues in the tests.
pub(crate) const OWNER: &str = "111122223333";
/// A second account, for cross-account requests.
const OTHER: &str = "444455556666";
const TOPIC: &str = "t";

#[derive(Debug, Default)]
pub(crate) struct Policies {
    pub(crate) queue: Option<Policy>,
    pub(crate) identity: Vec<AttachedPolicy>,
    boundary: Option<AttachedPolicy>,
    session: Option<Vec<AttachedPolicy>>,
}

impl Policies {
    pub(crate) fn parse(text: &str) -> Policies {
        let mut policies = Policies::default();
        for policy in text.split(" + ").filter(|policy| !policy.trim().is_empty()) {
            let (kind, statements) = policy.trim().split_once(": ").unwrap();
            let (kind, version) = kind.split_once('-').unwrap_or((kind, "2012"));
            let names_principals = matches!(kind, "q" | "t");
            let statements = statements
                .split("; ")
                .map(|text| statement(text, names_principals));
            let mut statements: Vec<Value> = statements.collect();
            if kind == "t" {
                let fields = statements.iter_mut().filter_map(Value::as_object_mut);
                fields.for_each(|fields| drop(fields.remove("Resource")));
            }
            let document = json!({
                "Version": format!("{version}-10-17"),
                "Statement": statements,
            });
            let parse = |kind| Policy::parse(&document.to_string(), kind).unwrap();
            let attached = || AttachedPolicy {
                name: "arn:aws:iam::aws:policy/p".to_owned(),
                is_managed: kind == "s",
                policy: Arc::new(parse(PolicyKind::Identity)),
            };
            match kind {
                "q" => policies.queue = Some(parse(PolicyKind::Resource)),
                "t" => policies.queue = Some(parse(PolicyKind::Trust)),
                "i" => policies.identity.push(attached()),
                "b" => policies.boundary = Some(attached()),
                "s" => policies.session = Some(vec![attached()]),
                _ => panic!("unknown policy type {kind}"),
            }
        }
        policies
    }

    pub(crate) fn evaluate(&self, request: &str) -> PolicyDecision {
        self.with_request(request, evaluate)
    }

    /// Returns the access denied message for a request.
    pub(crate) fn rejection(&self, request: &str) -> String {
        self.with_request(request, |request| evaluate(request).denial_message(request))
    }

    fn with_request<T>(&self, request: &str, handle: impl Fn(&Request<'_>) -> T) -> T {
        let mut words = request.split(' ').peekable();
        let mut principal = caller(words.next().unwrap());
        principal.policies.clone_from(&self.identity);
        principal.boundary.clone_from(&self.boundary);
        principal.session_policies.clone_from(&self.session);
        let action = action(words.next().unwrap());
        let queue = words.next_if(|word| !word.contains('=')).unwrap_or("q");
        let mut keys = NamedKeys::default();
        for word in words {
            let (key, value) = word.split_once('=').unwrap();
            match key.strip_prefix("PrincipalTag/") {
                Some(tag) => principal.tags.push((tag.to_owned(), value.to_owned())),
                None => drop(
                    keys.0
                        .insert(format!("aws:{}", key.to_lowercase()), value.to_owned()),
                ),
            }
        }
        handle(&Request {
            principal: &principal,
            action: &action,
            resource: &queue_arn(queue),
            resource_account: OWNER,
            resource_policy: self.queue.as_ref(),
            keys: &keys,
        })
    }
}

/// Condition keys and their values. `TagKeys` is multivalued.
#[derive(Debug, Default)]
struct NamedKeys(BTreeMap<String, String>);

impl Keys for NamedKeys {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let value = self.0.get(name)?;
        Some(match name {
            "aws:tagkeys" => KeyValue::Set(value.split(',').map(Cow::Borrowed).collect()),
            _ => KeyValue::One(Cow::Borrowed(value)),
        })
    }
}

fn caller(text: &str) -> Principal {
    let (account, name) = match text.split_once('/') {
        Some((_, name)) => (OTHER, name),
        None => (OWNER, text),
    };
    let identity = match name {
        "anon" => return Principal::anonymous(),
        "root" => return Principal::root(account),
        "SNS" => {
            let identity = Identity::Service {
                name: "sns.amazonaws.com".to_owned(),
                source_arn: arn(&format!("topic:{TOPIC}")),
                source_account: OWNER.to_owned(),
            };
            return Principal::without_policies(String::new(), identity);
        }
        "S" => Identity::Session {
            arn: arn("session:S"),
            role_arn: arn("role:R"),
            role_id: "AROAR".to_owned(),
            session: "S".to_owned(),
        },
        name => {
            let name = if name == "U" { "ana" } else { name };
            Identity::User {
                name: name.to_owned(),
                arn: format!("arn:aws:iam::{account}:user/{name}"),
                id: format!("AIDA{}", name.to_uppercase()),
            }
        }
    };
    let is_session = matches!(identity, Identity::Session { .. });
    Principal {
        token_issued_at_ms: is_session.then_some(1_767_225_600_000),
        ..Principal::without_policies(account.to_owned(), identity)
    }
}

fn statement(text: &str, names_principals: bool) -> Value {
    let (text, conditions) = text.split_once(" if ").unwrap_or((text, ""));
    let (text, resources) = text.split_once(" on ").unwrap_or((text, "q"));
    let words: Vec<&str> = text.split(' ').collect();
    let actions = words[words.len() - 1];
    let mut statement = json!({"Effect": words[0]});
    put(&mut statement, "Action", actions, |name| {
        json!(action(name))
    });
    put(&mut statement, "Resource", resources, |name| {
        json!(queue_arn(name))
    });
    if names_principals {
        match words[1] {
            "*" => statement["Principal"] = json!("*"),
            "sns" => statement["Principal"] = json!({"Service": "sns.amazonaws.com"}),
            names => put(&mut statement, "Principal", names, |name| json!(arn(name))),
        }
        for name in ["Principal", "NotPrincipal"] {
            if let Some(list @ Value::Array(_)) = statement.get(name).cloned() {
                statement[name] = json!({"AWS": list});
            }
        }
    }
    for condition in conditions
        .split(" and ")
        .filter(|condition| !condition.is_empty())
    {
        let [operator, key, values] = condition.split(' ').collect::<Vec<_>>()[..] else {
            panic!("invalid condition: {condition}");
        };
        let values: Vec<String> = values.split(',').map(arn).collect();
        statement["Condition"][operator][format!("aws:{key}")] = json!(values);
    }
    statement
}

/// Adds an element to a statement, or its negated form if `list` starts with `!`.
fn put(statement: &mut Value, element: &str, list: &str, value: impl Fn(&str) -> Value) {
    let (element, list) = match list.strip_prefix('!') {
        Some(list) => (format!("Not{element}"), list),
        None => (element.to_owned(), list),
    };
    // A comma inside a policy variable is not a list separator.
    let values: Vec<&str> = match list.contains('{') {
        true => vec![list],
        false => list.split(',').collect(),
    };
    statement[element] = values.into_iter().map(value).collect();
}

fn action(name: &str) -> String {
    match name {
        "*" => "*".to_owned(),
        "Send" => "sqs:SendMessage".to_owned(),
        "SendBatch" => "sqs:SendMessageBatch".to_owned(),
        "Receive" => "sqs:ReceiveMessage".to_owned(),
        name if name.contains(':') => name.to_owned(),
        name => format!("sqs:{name}"),
    }
}

fn queue_arn(name: &str) -> String {
    match name {
        "*" => "*".to_owned(),
        name => format!("arn:aws:sqs:us-east-1:{OWNER}:{name}"),
    }
}

/// Expands a shorthand such as `user:ana` to an ARN. The prefix `X/` selects the second account.
/// Any other text is returned unchanged.
fn arn(text: &str) -> String {
    let (account, name) = match text.strip_prefix("X/") {
        Some(name) => (OTHER, name),
        None => (OWNER, text),
    };
    match name.split_once(':') {
        Some(("account", "O")) => OWNER.to_owned(),
        Some(("account", "X")) => OTHER.to_owned(),
        Some(("user", name)) => format!("arn:aws:iam::{account}:user/{name}"),
        Some(("role", name)) => format!("arn:aws:iam::{account}:role/{name}"),
        Some(("session", name)) => format!("arn:aws:sts::{account}:assumed-role/R/{name}"),
        Some(("topic", name)) => format!("arn:aws:sns:us-east-1:{account}:{name}"),
        _ => text.to_owned(),
    }
}
