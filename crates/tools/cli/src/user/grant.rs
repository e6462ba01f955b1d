//! Builds the policies for the options of `squorum user add`.

use serde_json::{Value, json};
use squorum_client::reference::{Kind, Reference};
use squorum_policy::{QUEUE_PERMISSIONS, queue_permission};
use squorum_schedules::{DEFAULT_GROUP, SERVICE_PRINCIPAL};
use squorum_types::{AccountId, Region};

/// The permissions that `--allow` accepts besides those of SQS.
const PERMISSIONS: &str = "sqs:* sns:* scheduler:* sns:AddPermission sns:ConfirmSubscription \
    sns:CreateTopic sns:DeleteTopic sns:GetSubscriptionAttributes sns:GetTopicAttributes \
    sns:ListSubscriptions sns:ListSubscriptionsByTopic sns:ListTagsForResource sns:ListTopics \
    sns:Publish sns:RemovePermission sns:SetSubscriptionAttributes sns:SetTopicAttributes \
    sns:Subscribe sns:TagResource sns:Unsubscribe sns:UntagResource scheduler:CreateSchedule \
    scheduler:DeleteSchedule scheduler:GetSchedule scheduler:ListSchedules scheduler:UpdateSchedule";
/// The permissions that apply to a whole account, so that a pattern cannot restrict them.
const LISTS: [&str; 4] = [
    "sqs:ListQueues",
    "sns:ListTopics",
    "sns:ListSubscriptions",
    "scheduler:ListSchedules",
];

/// The permissions that one word in `--allow` stands for, of which each service has at most one.
#[derive(Clone, Debug)]
pub(super) struct GrantedAction(Vec<&'static str>);

impl GrantedAction {
    pub(super) fn parse(text: &str) -> Result<GrantedAction, String> {
        let all = QUEUE_PERMISSIONS
            .iter()
            .copied()
            .chain(PERMISSIONS.split(' '));
        let short = |name: &'static str| name.rsplit(':').next().unwrap_or(name);
        let found = Vec::from_iter(all.clone().filter(|it| {
            queue_permission(text) == Some(it)
                || [it, short(it)]
                    .iter()
                    .any(|it| it.eq_ignore_ascii_case(text))
        }));
        if found.is_empty() {
            let names = Vec::from_iter(all.filter(|it| !it.ends_with('*')).map(short));
            return Err(format!(
                "must be * or one of these actions: {}",
                names.join(", ")
            ));
        }
        Ok(GrantedAction(found))
    }

    pub(super) fn on(&self, kind: Kind) -> Option<&'static str> {
        self.0
            .iter()
            .copied()
            .find(|it| it.starts_with(kind.service()))
    }
}

/// Parses a reference whose name may contain the wildcards `*` and `?`.
pub(super) fn pattern(kind: Kind, text: &str) -> Result<Reference, String> {
    let is_valid = |it: &Reference| {
        let stem = it.name.strip_suffix(".fifo").unwrap_or(&it.name);
        let others = if kind == Kind::Schedule {
            "-_*?./"
        } else {
            "-_*?"
        };
        !stem.is_empty()
            && stem
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || others.contains(it))
    };
    let found = Reference::parse_pattern(kind, text).ok().filter(is_valid);
    found.ok_or_else(|| format!("must identify a {kind}, or be a pattern such as orders-*"))
}

/// Builds a policy that allows every action that changes nothing and returns no message or secret.
pub(super) fn on_call_policy(reads_messages: bool) -> Value {
    let mut actions = vec![
        "squorum:GetStatus",
        "squorum:GetMetrics",
        "squorum:ExplainPolicy",
    ];
    actions.extend(reads_messages.then_some("squorum:PeekMessages"));
    // A schedule's definition contains the message that it sends.
    actions.extend(reads_messages.then_some("scheduler:GetSchedule"));
    actions.extend([
        "sqs:Get*",
        "sqs:List*",
        // `sns:GetSubscriptionAttributes` is left out, because it reveals the secrets in a URL.
        "sns:GetDataProtectionPolicy",
        "sns:GetTopicAttributes",
        "sns:List*",
        "lambda:Get*",
        "lambda:List*",
        "scheduler:GetScheduleGroup",
        "scheduler:List*",
    ]);
    actions.extend(["iam:Get*", "iam:List*", "iam:Simulate*"]);
    allow_everywhere("OnCall", &actions)
}

pub(super) fn backup_policy(reads_secrets: bool) -> Value {
    let mut actions = vec!["squorum:Backup"];
    actions.extend(reads_secrets.then_some("squorum:BackupSecrets"));
    allow_everywhere("Backup", &actions)
}

fn allow_everywhere(sid: &str, actions: &[&str]) -> Value {
    let statement = json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": "*"});
    json!({"Version": "2012-10-17", "Statement": [statement]})
}

/// Builds a policy that allows a user to give `roles` to schedules.
pub(super) fn roles_policy(roles: &[String], account: &str) -> Value {
    let arn = |it: &String| {
        if it.starts_with("arn:") {
            it.clone()
        } else {
            format!("arn:*:iam::{account}:role/{it}")
        }
    };
    let mut policy = allow_everywhere("Roles", &["iam:PassRole"]);
    let statement = &mut policy["Statement"][0];
    statement["Resource"] = roles.iter().map(arn).collect();
    statement["Condition"] = json!({"StringEquals": {"iam:PassedToService": SERVICE_PRINCIPAL}});
    policy
}

/// Builds a policy that allows the given actions on the resources that match `patterns`. Unless a
/// pattern specifies otherwise, it applies to the given account in every region.
pub(super) fn policy(
    kind: Kind,
    allowed: &[GrantedAction],
    patterns: &[Reference],
    account: &str,
) -> Value {
    let actions = allowed.iter().filter_map(|it| it.on(kind));
    let (mut lists, mut others): (Vec<_>, Vec<_>) = actions.partition(|it| LISTS.contains(it));
    let (service, mut named, mut all) = (kind.service(), Vec::new(), Vec::new());
    let (sid, admin) = match kind {
        Kind::Queue => ("Queues", &["squorum:GetStatus", "squorum:PeekMessages"][..]),
        Kind::Topic => ("Topics", &["squorum:GetStatus"][..]),
        Kind::Schedule => ("Schedules", &["squorum:RunSchedule"][..]),
    };
    let allows_all = others.iter().any(|it| it.ends_with('*'));
    if allows_all {
        lists = Vec::from_iter(LISTS.into_iter().filter(|it| it.starts_with(service)));
        others.extend(admin);
    }
    for Reference {
        name,
        region,
        account: owner,
        ..
    } in patterns
    {
        let region = region.as_ref().map_or("*", Region::as_str);
        let owner = owner.as_ref().map_or(account, AccountId::as_str);
        let path = match kind {
            Kind::Schedule if name.contains('/') || name == "*" => "schedule/".to_owned(),
            Kind::Schedule => format!("schedule/{DEFAULT_GROUP}/"),
            _ => String::new(),
        };
        named.push(format!("arn:*:{service}:{region}:{owner}:{path}{name}"));
        all.push(format!("arn:*:{service}:{region}:{account}:*"));
    }
    // The empty name lets the user see a list of the admin API even while nothing matches.
    named.extend(
        (allows_all && kind != Kind::Schedule).then(|| format!("arn:*:{service}:*:{account}:")),
    );
    all.dedup();
    let statements = [(sid, others, named), ("List", lists, all)].into_iter();
    let statements = statements.filter(|it| !it.1.is_empty()).map(|(sid, actions, arns)| {
        json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": arns})
    });
    json!({"Version": "2012-10-17", "Statement": Vec::from_iter(statements)})
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_policy::{Identity, Policy, PolicyKind, Principal, Request, evaluate};

    use super::*;

    fn action(text: &str) -> Result<&'static str, String> {
        GrantedAction::parse(text).map(|it| it.on(Kind::Queue).unwrap())
    }

    fn queue_policy(actions: &[&str], queues: &str, account: &str) -> Value {
        let actions = Vec::from_iter(actions.iter().map(|it| GrantedAction::parse(it).unwrap()));
        policy(
            Kind::Queue,
            &actions,
            &[pattern(Kind::Queue, queues).unwrap()],
            account,
        )
    }

    #[test]
    fn invalid_grants_are_rejected_with_the_valid_choices() {
        assert_eq!(action("SendMessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("SQS:sendmessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("*").unwrap(), "sqs:*");
        assert_eq!(action("SendMessageBatch").unwrap(), "sqs:SendMessage");
        for invalid in ["", "Send", "iam:CreateUser", "sqs:", "é"] {
            let error = action(invalid).unwrap_err();
            assert!(error.contains("ReceiveMessage"), "{invalid}");
        }
        for valid in ["orders", "orders-*", "*.fifo", "*", "a_?"] {
            assert!(pattern(Kind::Queue, valid).is_ok(), "{valid}");
        }
        for invalid in [
            "",
            ".fifo",
            "arn:aws:sns:us-east-1:000000000000:orders",
            "${aws:username}",
            "a b",
        ] {
            assert!(pattern(Kind::Queue, invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn an_arn_limits_the_grant_to_its_account_and_region() {
        let document = queue_policy(
            &["*"],
            "arn:aws:sqs:eu-west-1:111122223333:a-*",
            "000000000000",
        );
        let resource = &document["Statement"][0]["Resource"][0];
        assert_eq!(resource, "arn:*:sqs:eu-west-1:111122223333:a-*");
    }

    /// Checks the policy with the same evaluator that authorizes real requests.
    #[test]
    fn a_grant_covers_only_matching_queues_in_the_account() {
        let document = queue_policy(&["SendMessage", "ListQueues"], "orders-*", "111122223333");
        let policy = Policy::parse(&document.to_string(), PolicyKind::Identity).unwrap();
        let identity = Identity::User {
            name: "ana".to_owned(),
            arn: String::new(),
            id: String::new(),
        };
        let mut ana = Principal::without_policies("111122223333".to_owned(), identity);
        ana.policies = vec![squorum_policy::AttachedPolicy {
            name: "queues".to_owned(),
            is_managed: false,
            policy: policy.into(),
        }];
        let is_allowed = |action: &str, resource: &str| {
            let request = Request {
                principal: &ana,
                action,
                resource,
                resource_account: "111122223333",
                resource_policy: None,
                keys: &(),
            };
            evaluate(&request).is_allowed()
        };
        let queues = "arn:aws:sqs:eu-west-1:111122223333:";
        assert!(is_allowed("sqs:SendMessage", &format!("{queues}orders-1")));
        assert!(is_allowed("sqs:ListQueues", queues));
        assert!(!is_allowed("sqs:SendMessage", &format!("{queues}bills")));
        assert!(!is_allowed(
            "sqs:DeleteMessage",
            &format!("{queues}orders-1")
        ));
        let others = "arn:aws:sqs:eu-west-1:000000000000:orders-1";
        assert!(!is_allowed("sqs:SendMessage", others));
    }
}
