use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_identities::{AWS_MANAGED, AwsManaged, new_unique_id};
use squorum_policy::PolicyKind;
use squorum_proto::identity::{ManagedPolicy, PolicyVersion, Role, User};
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};

use super::context::Context;
use super::documents;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::formatting;
use super::managed_policies::{arn_of, from_aws_managed};
use super::paging::Paging;
use super::tags::{NewTag, TagRules, validate};

pub(super) const SIZE_QUOTA: &str = "PolicySize";
pub(super) const SIZE_MAX: usize = 6_144;
const COUNT_QUOTA: &str = "PoliciesPerAccount";
const COUNT_MAX: usize = 1_500;
/// A prefix for the pagination keys of AWS managed policies. This character sorts before every
/// character that is allowed in a policy name, so AWS managed policies are listed first.
const AWS_MANAGED_PREFIX: char = '!';

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NewPolicy {
    policy_name: String,
    path: Option<String>,
    policy_document: String,
    #[serde(default)]
    description: String,
    #[serde(default)]
    tags: Vec<NewTag>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct PolicyRequest {
    policy_arn: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ListPolicies {
    scope: Option<String>,
    #[serde(default)]
    only_attached: bool,
    path_prefix: Option<String>,
    policy_usage_filter: Option<String>,
    #[serde(flatten)]
    paging: Paging,
}

pub(super) async fn create(context: &Context<'_>, request: NewPolicy) -> Result<Value, IamError> {
    let (text, kind) = (&request.policy_document, PolicyKind::Identity);
    let document = documents::validate_with_limit(text, kind, SIZE_QUOTA, SIZE_MAX)?;
    let tags = validate(&request.tags, TagRules::POLICY)?;
    let key = RecordKey::managed_policy(context.account(), &request.policy_name);
    let created = context.identities.update(|| {
        if context.identities.read(&key)?.is_some() {
            let name = request.policy_name.clone();
            return Err(IamError::PolicyExists { name });
        }
        context.check_count::<ManagedPolicy>(COUNT_QUOTA, COUNT_MAX)?;
        let now_ms = context.now_ms();
        let policy = ManagedPolicy {
            account: context.account().to_string(),
            name: request.policy_name.clone(),
            path: request.path.clone().unwrap_or_else(|| "/".to_owned()),
            id: new_unique_id("ANPA", context.identities.entropy()),
            description: request.description.clone(),
            created_at_ms: now_ms,
            updated_at_ms: now_ms,
            versions: vec![PolicyVersion {
                number: 1,
                document: document.clone(),
                created_at_ms: now_ms,
            }],
            default_version: 1,
            last_version: 1,
            tags: tags.clone(),
            ..ManagedPolicy::default()
        };
        let result = json!({"Policy": render_full(&policy)});
        Ok((Change::default().put(&key, &Record::new(policy)), result))
    });
    created.await
}

pub(super) fn get(context: &Context<'_>, request: &PolicyRequest) -> Result<Value, IamError> {
    let mut policy = context.policy(&request.policy_arn)?;
    if AwsManaged::find(&request.policy_arn).is_some() {
        aws_managed_usage(context)?.write(&mut policy);
    }
    let mut rendered = render_full(&policy);
    // Unlike CreatePolicy, GetPolicy returns the list of tags even if it is empty.
    rendered["Tags"] = policy.tags.iter().map(formatting::tag).collect();
    Ok(json!({"Policy": rendered}))
}

/// Lists managed policies. AWS managed policies are listed before the account's own policies.
pub(super) fn list(context: &Context<'_>, request: &ListPolicies) -> Result<Value, IamError> {
    let scope = request.scope.as_deref().unwrap_or("All");
    let mut aws_managed = BTreeMap::new();
    if scope != "Local" {
        let uses = aws_managed_usage(context)?;
        for policy in &AWS_MANAGED {
            let mut policy = from_aws_managed(policy);
            uses.write(&mut policy);
            aws_managed.insert(format!("{AWS_MANAGED_PREFIX}{}", policy.name), policy);
        }
    }
    let after = request.paging.marker.as_deref();
    let after = after.filter(|marker| !marker.starts_with(AWS_MANAGED_PREFIX));
    let own = (scope != "AWS").then(|| context.records::<ManagedPolicy>(after));
    let aws_managed = aws_managed.into_iter().map(Ok);
    let all = aws_managed.chain(own.into_iter().flatten());
    let prefix = request.path_prefix.as_deref().unwrap_or("/");
    let usage = request.policy_usage_filter.as_deref();
    let is_listed = |policy: &ManagedPolicy| {
        let (attachments, boundaries) = (policy.attachments > 0, policy.boundaries > 0);
        let matches_usage = match usage {
            Some("PermissionsPolicy") => attachments,
            Some(_) => boundaries,
            None => !request.only_attached || attachments,
        };
        policy.path.starts_with(prefix) && matches_usage
    };
    let rendered = all.filter_map(|policy| {
        let rendered =
            policy.map(|(key, policy)| is_listed(&policy).then(|| (key, render(&policy))));
        rendered.transpose()
    });
    request.paging.page("Policies", rendered)
}

pub(super) async fn delete(
    context: &Context<'_>,
    request: PolicyRequest,
) -> Result<Value, IamError> {
    let deleted = context.identities.update(|| {
        let (key, found) = context.editable_policy(&request.policy_arn)?;
        let policy = &found.value;
        if policy.attachments > 0 || policy.boundaries > 0 {
            let text = "Cannot delete a policy attached to entities.";
            return Err(IamError::DeleteConflict(text));
        }
        if policy.versions.len() > 1 {
            return Err(IamError::DeleteConflict(
                "This policy has more than one version. Before you delete a policy, you must delete the \
                 policy's versions. The default version is deleted with the policy.",
            ));
        }
        Ok((Change::default().delete(&key, found.revision), Value::Null))
    });
    deleted.await
}

/// Tracks how often each AWS managed policy is used in an account. For each policy ARN, the map
/// holds the number of attachments and the number of uses as a permissions boundary.
struct UsageCounts(BTreeMap<String, (u32, u32)>);

fn aws_managed_usage(context: &Context<'_>) -> Result<UsageCounts, IamError> {
    let mut uses = UsageCounts(BTreeMap::new());
    for user in context.records::<User>(None) {
        uses.add(&mut user?.1);
    }
    for role in context.records::<Role>(None) {
        uses.add(&mut role?.1);
    }
    Ok(uses)
}

impl UsageCounts {
    fn add(&mut self, principal: &mut impl EntityKind) {
        let entity = principal.entity();
        for arn in &entity.attached_policies {
            self.0.entry(arn.clone()).or_default().0 += 1;
        }
        if !entity.permissions_boundary.is_empty() {
            let boundary = entity.permissions_boundary.clone();
            self.0.entry(boundary).or_default().1 += 1;
        }
    }

    fn write(&self, policy: &mut ManagedPolicy) {
        let uses = self.0.get(&arn_of(policy)).copied().unwrap_or_default();
        (policy.attachments, policy.boundaries) = uses;
    }
}

fn render(policy: &ManagedPolicy) -> Value {
    json!({
        "PolicyName": policy.name,
        "PolicyId": policy.id,
        "Arn": arn_of(policy),
        "Path": policy.path,
        "DefaultVersionId": format!("v{}", policy.default_version),
        "AttachmentCount": policy.attachments,
        "PermissionsBoundaryUsageCount": policy.boundaries,
        "IsAttachable": true,
        "CreateDate": formatting::time(policy.created_at_ms),
        "UpdateDate": formatting::time(policy.updated_at_ms),
    })
}

/// Like [`render`], but also includes the description and the tags. AWS omits both from list
/// responses.
fn render_full(policy: &ManagedPolicy) -> Value {
    let mut value = render(policy);
    if !policy.description.is_empty() {
        value["Description"] = policy.description.as_str().into();
    }
    value["Tags"] = formatting::tags(&policy.tags);
    value
}
