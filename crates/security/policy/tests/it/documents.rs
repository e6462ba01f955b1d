//! Tests for the validation and analysis of policy documents.

use serde_json::{Value, json};
use squorum_policy::{Policy, PolicyKind};

use crate::notation::{OWNER, Policies};

/// Builds a policy from a single valid statement with `changes` merged into it. Setting an element
/// to `null` removes it.
fn document(kind: PolicyKind, changes: Value) -> String {
    let mut statement = match kind {
        PolicyKind::Identity => json!({"Action": "sqs:*", "Resource": "*"}),
        PolicyKind::Resource => json!({"Principal": "*", "Action": "sqs:*", "Resource": "*"}),
        PolicyKind::Trust => json!({"Principal": {"AWS": OWNER}, "Action": "sts:AssumeRole"}),
    };
    statement["Effect"] = json!("Allow");
    for (name, value) in changes.as_object().unwrap() {
        match value {
            Value::Null => drop(statement.as_object_mut().unwrap().remove(name)),
            value => statement[name] = value.clone(),
        }
    }
    json!({"Version": "2012-10-17", "Statement": statement}).to_string()
}

fn rejection(text: &str, kind: PolicyKind) -> String {
    let parsed = Policy::parse(text, kind);
    parsed.map_or_else(|error| error.to_string(), |_| String::new())
}

/// Test cases for identity-based policies. Each row contains a change to make to a valid statement,
/// followed by the expected error message. If there is no message, the policy must be accepted.
const IDENTITY: &str = r#"
{}
{"Resource": "arn:aws:sqs", "Sid": ""}
{"Condition": {"Bool": {"aws:SecureTransport": true}}}
{"Resource": null}                                      Policy statement must contain resources.
{"Action": []}                                          Policy statement must contain actions.
{"Principal": "*"}                                      Policy document should not specify a principal.
{"Comment": ""}                                         Syntax errors in policy.
{"NotAction": "*"}                                      Syntax errors in policy.
{"Condition": {"StringEqual": {"aws:username": "a"}}}   Syntax errors in policy.
{"Effect": "allow"}                                     The policy failed legacy parsing
{"Condition": {"DateLessThan": {"aws:CurrentTime": ""}}} The policy failed legacy parsing
{"Action": "SendMessage"}  Actions/Conditions must be prefaced by a vendor, e.g., iam, sdb, ec2, etc.
{"Action": "sqs:a:b"}      Actions/Condition can contain only one colon.
{"Action": "s*:Send"}      Vendor s* is not valid
{"Resource": "q"}          Resource q must be in ARN format or "*".
{"Resource": "arn:aws:*:::q"}  Resource vendor must be fully qualified and cannot contain regexes.
{"Resource": "arn:error:s3"}   Partition "error" is not valid for resource "arn:error:s3:*:*:*".
"#;

const RESOURCE: &str = r#"
{"Effect": "allow", "Sid": "a-b", "Resource": null}
{"Principal": null}
{"Principal": {"AWS": "AIDAANA, AWS"}}  Invalid principal in policy: "AWS":"AIDAANA, AWS"
{"Principal": {"AWS": "arn:aws:iam::111122223333:user/*"}}   Invalid principal in policy: "AWS":"arn:aws:iam::111122223333:user/*"
{"Principal": {"AWS": "arn:aws:iam::111122223333:group/a"}}  Invalid principal in policy: "AWS":"arn:aws:iam::111122223333:group/a"
{"Resource": "arn:aws:sqs"}             Resource arn:aws:sqs must be in ARN format or "*".
"#;

const TRUST: &str = r#"
{}
{"Resource": "*"}                Has prohibited field Resource
{"Action": "sqs:SendMessage"}    AssumeRole policy may only specify STS AssumeRole actions.
"#;

#[test]
fn validation_errors_match_aws() {
    for (kind, rows) in [
        (PolicyKind::Identity, IDENTITY),
        (PolicyKind::Resource, RESOURCE),
        (PolicyKind::Trust, TRUST),
    ] {
        for row in rows.lines().filter(|row| !row.is_empty()) {
            let mut changes = serde_json::Deserializer::from_str(row).into_iter();
            let document = document(kind, changes.next().unwrap().unwrap());
            let expected = row[changes.byte_offset()..].trim();
            assert_eq!(rejection(&document, kind), expected, "{kind:?} {row}");
        }
    }
}

#[test]
fn duplicates_and_deep_nesting_are_rejected() {
    let statement = r#"{"Sid":"a","Effect":"Allow","Action":"*","Resource":"*"}"#;
    let twice = r#"{"Effect":"Deny","Effect":"Allow","Action":"*","Resource":"*"}"#;
    let keys = r#"{"Effect":"Allow","Action":"*","Resource":"*","Condition":{"Bool":{"aws:a":"true","AWS:A":"false"}}}"#;
    let depth = 100_000;
    let deep = "[".repeat(depth) + &"]".repeat(depth);
    let long = " ".repeat(131_072) + "{}";
    for (text, expected) in [
        (format!(r#"{{"Statement":{statement}}}"#), ""),
        (
            format!(r#"{{"Statement":[{statement},{statement}]}}"#),
            "Statement IDs (SID) in a single policy must be unique.",
        ),
        (
            format!(r#"{{"Statement":{twice}}}"#),
            "Syntax errors in policy.",
        ),
        (
            format!(r#"{{"Statement":{keys}}}"#),
            "Syntax errors in policy.",
        ),
        ("{}".to_owned(), "Syntax errors in policy."),
        ("{} {}".to_owned(), "This policy contains invalid Json"),
        (deep, "1 validation error detected"),
        ("[".repeat(1_000), "Syntax errors in policy."),
        (long, "1 validation error detected"),
    ] {
        let rejection = rejection(&text, PolicyKind::Identity);
        assert!(
            rejection.starts_with(expected) && rejection.is_empty() == expected.is_empty(),
            "{rejection}"
        );
    }
}

/// Policies that older versions may have stored without validation. Each policy is paired with a
/// list of the callers that it should allow.
///
/// We test three callers: the root user of the account that owns the queue, a user with full
/// permissions, and an anonymous caller. The placeholder `ALLOW` stands for a statement that allows
/// everyone.
const STORED: [(&str, &str); 13] = [
    (r#"{}"#, "root user"),
    (r#"{"Statement":"odd"}"#, "root user"),
    (r#"{"Statement":[{}]}"#, "root user"),
    (r#"{"Statement":ALLOW}"#, "root user stranger"),
    (
        r#"{"Statement":[ALLOW,{"Effect":"Allow","Principal":"x"}]}"#,
        "root user stranger",
    ),
    (r#"{"Statement":ALLOW,"Statement":ALLOW}"#, "root user"),
    (
        r#"{"Statement":{"Effect":"Allow","Principal":"x","Sid":"deny"}}"#,
        "root user",
    ),
    (
        r#"{"Statement":[ALLOW,{"Effect":"Deny","Principal":"x"}]}"#,
        "root",
    ),
    (r#"{"Statement":[ALLOW,{"Effekt":"deny"}]}"#, "root"),
    (r#"{"Statement":[ALLOW,{"Effect":"Dney"}]}"#, "root"),
    (
        r#"{"Statement":ALLOW,"Statements":[{"Effect":"Deny"}]}"#,
        "root",
    ),
    (
        r#"{"Statement":{"Effect":"Allow","Effect":"Deny"}}"#,
        "root",
    ),
    (r#"no policy"#, "root"),
];

#[test]
fn invalid_stored_policies_fail_closed() {
    let allow = r#"{"Effect":"Allow","Principal":"*","Action":"SQS:*"}"#;
    let mut callers = Policies::parse("i: Allow * on *");
    for (text, expected) in STORED {
        callers.queue = Some(Policy::parse_stored(&text.replace("ALLOW", allow)));
        let is_allowed = |caller: &str| callers.evaluate(&format!("{caller} Send")).is_allowed();
        let allowed = [("root", "root"), ("user", "U"), ("stranger", "anon")];
        let allowed = allowed.into_iter().filter(|(_, caller)| is_allowed(caller));
        let allowed: Vec<&str> = allowed.map(|(name, _)| name).collect();
        assert_eq!(allowed.join(" "), expected, "{text}");
    }
}

/// A resource-based policy grants nothing when it is used as an identity-based policy, and vice
/// versa.
#[test]
fn a_policy_of_the_wrong_kind_grants_nothing() {
    let parse = |kind| Policy::parse(&document(kind, json!({})), kind).unwrap();
    let mut policies = Policies::parse("i: Allow * on *");
    assert!(policies.evaluate("U Send").is_allowed());
    policies.queue = Some(parse(PolicyKind::Identity));
    assert!(!policies.evaluate("anon Send").is_allowed());
    policies.queue = None;
    policies.identity[0].policy = parse(PolicyKind::Resource).into();
    assert!(!policies.evaluate("U Send").is_allowed());
}

#[test]
fn principals_and_public_statements_are_reported() {
    let user = "arn:aws:iam::111122223333:user/ana";
    let allow = |sid: &str, condition: Value| json!({"Sid": sid, "Effect": "Allow", "Principal": "*", "Action": "sqs:*", "Condition": condition});
    let open = [
        json!({}),
        json!({"Bool": {"aws:SecureTransport": "true"}}),
        json!({"StringNotEquals": {"aws:PrincipalAccount": OWNER}}),
        json!({"StringEqualsIfExists": {"aws:PrincipalAccount": OWNER}}),
        json!({"ForAllValues:StringEquals": {"aws:PrincipalAccount": OWNER}}),
        json!({"ArnLike": {"aws:SourceArn": ["arn:aws:sns:us-east-1:111122223333:t", "arn:aws:sns:*:*:*"]}}),
        json!({"StringLike": {"aws:PrincipalArn": "*"}}),
        json!({"IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "0.0.0.0/0"]}}),
    ];
    let closed = [
        json!({"StringEquals": {"aws:PrincipalAccount": OWNER}}),
        json!({"ArnLike": {"aws:SourceArn": "arn:aws:s3:::photos"}}),
        json!({"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}),
        json!({"StringEquals": {"aws:SourceVpce": "vpce-1"}, "Bool": {"aws:SecureTransport": "true"}}),
    ];
    let mut statements: Vec<Value> = open
        .iter()
        .map(|condition| allow("open", condition.clone()))
        .collect();
    statements.extend(
        closed
            .iter()
            .map(|condition| allow("closed", condition.clone())),
    );
    statements.push(json!({"Effect": "Deny", "Principal": "*", "Action": "sqs:*"}));
    statements
        .push(json!({"Effect": "Allow", "Principal": {"AWS": [OWNER, user]}, "Action": "sqs:*"}));
    statements.push(json!({"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sqs:*"}));
    let document = json!({"Statement": statements}).to_string();
    let policy = Policy::parse(&document, PolicyKind::Resource).unwrap();
    let mut expected = vec!["open"; open.len()];
    expected.push("15");
    assert_eq!(policy.public_statements(), expected);
    assert_eq!(policy.principals(), [OWNER, user]);
}

#[test]
fn a_check_names_the_statement_and_the_cause() {
    let valid = r#""Effect":"Allow","Action":"sqs:*""#;
    for (statement, cause) in [
        (r#""Action":"sqs:*""#.to_owned(), "Effect is missing"),
        (r#""Effect":"Alow""#.to_owned(), r#"but is "Alow""#),
        (format!(r#"{valid},"Resources":"*""#), r#""Resources""#),
        (format!(r#"{valid},"Resource":5"#), "but found 5"),
        (format!(r#"{valid},"Principal":"bob""#), r#""AWS": "bob""#),
        (format!(r#"{valid},"Condition":{{"Is":{{}}}}"#), r#""Is""#),
        (format!("{valid},{valid}"), r#""Effect" appears twice"#),
    ] {
        let text = format!(r#"{{"Statement":[{{{valid}}},{{{statement}}}]}}"#);
        let error = Policy::check(&text, PolicyKind::Resource).unwrap_err();
        assert!(error.starts_with("statement 2: "), "{error}");
        assert!(error.contains(cause), "{error}");
    }
    let error = Policy::check("{\n,", PolicyKind::Resource).unwrap_err();
    assert!(error.contains("line 2"), "{error}");
}
