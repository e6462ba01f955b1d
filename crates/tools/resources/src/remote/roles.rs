//! The IAM and STS requests.

use percent_encoding::percent_decode_str;
use serde_json::Value;
use squorum_client::aws::{CallError, Client, Element, Service};
use squorum_types::AccountId;

use super::{Existing, RequestFailed, attributes, failed, found};
use crate::model::{Kind, Settings, is_empty};
use crate::scope::Scope;

const TRUST: &str = "assume-role-policy";
/// The name of the inline policy that holds the setting `policy`.
const POLICY_NAME: &str = "declared";

/// Returns the caller's account and region. The ARN of a role cannot supply them, because it has no
/// region, and a trust policy needs the account before the role exists.
pub(crate) async fn scope(client: &Client) -> Result<Scope, RequestFailed> {
    const ACTION: &str = "GetCallerIdentity";
    let identity = client.caller_identity().await;
    let invalid = || CallError::InvalidResponse("the account is missing".to_owned());
    let account =
        identity.and_then(|it| AccountId::parse(it.text_of("Account")).ok_or_else(invalid));
    Ok(Scope::new(
        &account.map_err(failed(ACTION, ""))?,
        client.region(),
    ))
}

pub(crate) async fn read(
    client: &Client,
    name: &str,
    with_policy: bool,
) -> Result<Existing, RequestFailed> {
    let role = call(client, "GetRole", name, Vec::new())
        .await?
        .into_child("Role");
    let mut settings = Settings::default();
    for field in Kind::Role.fields() {
        match role.text_of(field.attribute) {
            "" => {}
            text if field.key == TRUST => settings.set(TRUST, document(text)),
            text => settings.set(field.key, field.parse(text)),
        }
    }
    let parameters = vec![("PolicyName", POLICY_NAME.to_owned())];
    if with_policy
        && let Some(policy) = found(call(client, "GetRolePolicy", name, parameters).await)?
    {
        settings.set("policy", document(policy.text_of("PolicyDocument")));
    }
    Ok(Existing {
        id: name.to_owned(),
        arn: role.text_of("Arn").to_owned(),
        settings,
    })
}

/// Creates a role. Its policy needs a second request, until which the role has no permissions.
pub(crate) async fn create(
    client: &Client,
    name: &str,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    match call(client, "CreateRole", name, parameters(settings, |_| true)).await {
        // An earlier attempt or another node has created it.
        Err(failure) if failure.error.has_code("EntityAlreadyExists") => {}
        result => drop(result?),
    }
    match is_empty(settings.get("policy")) {
        true => Ok(()),
        false => update(client, name, settings, &["policy"]).await,
    }
}

pub(crate) async fn update(
    client: &Client,
    name: &str,
    settings: &Settings,
    keys: &[&str],
) -> Result<(), RequestFailed> {
    let document = |key| ("PolicyDocument", settings.get(key).to_string());
    if keys.contains(&TRUST) {
        call(
            client,
            "UpdateAssumeRolePolicy",
            name,
            vec![document(TRUST)],
        )
        .await?;
    }
    let changed = parameters(settings, |key| key != TRUST && keys.contains(&key));
    if !changed.is_empty() {
        call(client, "UpdateRole", name, changed).await?;
    }
    let policy = ("PolicyName", POLICY_NAME.to_owned());
    if keys.contains(&"policy") && is_empty(settings.get("policy")) {
        found(call(client, "DeleteRolePolicy", name, vec![policy]).await)?;
    } else if keys.contains(&"policy") {
        call(
            client,
            "PutRolePolicy",
            name,
            vec![policy, document("policy")],
        )
        .await?;
    }
    Ok(())
}

fn parameters(
    settings: &Settings,
    is_wanted: impl Fn(&str) -> bool,
) -> Vec<(&'static str, String)> {
    let fields = settings.fields(Kind::Role);
    let fields = fields.filter(|(field, _)| !field.attribute.is_empty() && is_wanted(field.key));
    fields
        .map(|(field, value)| (field.attribute, attributes::text(value)))
        .collect()
}

/// Parses a policy, which IAM returns percent-encoded.
fn document(encoded: &str) -> Value {
    let text = percent_decode_str(encoded).decode_utf8_lossy();
    serde_json::from_str(&text).unwrap_or_else(|_| text.into())
}

async fn call(
    client: &Client,
    action: &str,
    role: &str,
    mut parameters: Vec<(&str, String)>,
) -> Result<Element, RequestFailed> {
    parameters.push(("RoleName", role.to_owned()));
    let result = client.query(Service::Iam, action, &parameters).await;
    result.map_err(failed(action, role))
}
