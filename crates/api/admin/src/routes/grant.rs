//! Gives subscriptions and schedules the permissions that they need once authentication is enabled.

use std::collections::{BTreeMap, BTreeSet};

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;
use squorum_admin_api::access::{AccessReport, grant_topics};
use squorum_aws::InternalClient;
use squorum_schedules::SERVICE_PRINCIPAL;
use squorum_topics::Topics;
use squorum_types::{AccountId, QueueArn, Region};
use twox_hash::XxHash3_64;

use super::topics::Unavailable;
use crate::running::Running;

pub(super) async fn all(running: &Running, report: &AccessReport) -> Result<(), Unavailable> {
    let mut queues = BTreeMap::<_, BTreeSet<_>>::new();
    for it in &report.denied_subscriptions {
        queues.entry(&it.queue).or_default().insert(&it.topic);
    }
    for (text, topics) in queues {
        let arn = QueueArn::parse(text).ok_or("a subscription has an invalid queue ARN")?;
        let queue = running.node.gateway().recipient(&arn).await?;
        let policy = serde_json::from_str(queue.attributes.policy.as_deref().unwrap_or("null"))?;
        if let Some(policy) = grant_topics(policy, text, &json!(topics)) {
            let form = "Version=2012-11-05&Action=SetQueueAttributes&Attribute.1.Name=Policy";
            let url = format!("/{}/{}", arn.account, arn.name);
            let values = [("QueueUrl", &*url), ("Attribute.1.Value", &policy)];
            let set = call(running, (&arn.account, &arn.region), form, &values).await;
            set.map_err(|error| format!("cannot change the policy of {arn}: {error}"))?;
        }
    }
    let mut roles = BTreeMap::<_, BTreeSet<_>>::new();
    for it in &report.denied_schedules {
        // A schedule cannot use another account's role, and a universal target is not a resource.
        if let Some(account) = it.role.split(':').nth(4).and_then(AccountId::parse)
            && it.schedule.split(':').nth(4) == Some(account.as_str())
            && !it.target.contains(":aws-sdk:")
        {
            let targets = roles.entry((account, &it.role)).or_default();
            targets.insert(&*it.target);
        }
    }
    for ((account, role), targets) in roles {
        let granted = grant_role(running, &account, role, &targets).await;
        granted.map_err(|error| format!("cannot create or change the role {role}: {error}"))?;
    }
    Ok(())
}

/// Creates a role unless it exists, and adds an inline policy that allows it to send to `targets`.
async fn grant_role(
    running: &Running,
    account: &AccountId,
    arn: &str,
    targets: &BTreeSet<&str>,
) -> Result<(), Unavailable> {
    let (path, name) = arn.rsplit_once('/').ok_or("the ARN is invalid")?;
    let path = format!("{}/", path.split_once(":role").unwrap_or_default().1);
    let document = |it| json!({"Version": "2012-10-17", "Statement": [it]}).to_string();
    let trust = document(json!({
        "Effect": "Allow", "Principal": {"Service": SERVICE_PRINCIPAL}, "Action": "sts:AssumeRole",
    }));
    let (scope, role) = ((account, &Region::default()), ("RoleName", name));
    let values = [role, ("Path", &path), ("AssumeRolePolicyDocument", &trust)];
    let form = "Version=2010-05-08&Action=CreateRole";
    match call(running, scope, form, &values).await {
        Err(error) if error.to_string().contains("already exists") => {}
        created => created?,
    }
    let actions = ["sqs:SendMessage", "sns:Publish"];
    let policy = document(json!({"Effect": "Allow", "Action": actions, "Resource": targets}));
    // The name depends on the targets, so that a later grant does not replace this one.
    let label = format!("schedules-{:08x}", XxHash3_64::oneshot(policy.as_bytes()));
    let values = [role, ("PolicyName", &label), ("PolicyDocument", &policy)];
    let form = "Version=2010-05-08&Action=PutRolePolicy";
    call(running, scope, form, &values).await
}

/// Makes a request of the Query protocol as the root user of an account. `values` are added to `form`.
async fn call(
    running: &Running,
    (account, region): (&AccountId, &Region),
    form: &str,
    values: &[(&str, &str)],
) -> Result<(), Unavailable> {
    let client = InternalClient {
        service: running.node.gateway().clone(),
        pipeline: running.pipeline.clone(),
        account: account.clone(),
        region: region.clone(),
        base_url: String::new(),
    };
    let body = values.iter().fold(form.to_owned(), |body, (name, value)| {
        body + &format!("&{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC))
    });
    let request = http::Request::post("/")
        .header("content-type", "application/x-www-form-urlencoded")
        .header("accept", "application/json");
    let response = client.respond(request.body(body.into())?).await;
    if response.status().is_success() {
        return Ok(());
    }
    let error: serde_json::Value = serde_json::from_slice(response.body())?;
    Err(error["Error"]["Message"].to_string().into())
}
