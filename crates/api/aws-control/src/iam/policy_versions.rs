use serde::Deserialize;
use serde_json::{Value, json};
use squorum_policy::PolicyKind;
use squorum_proto::identity::{ManagedPolicy, PolicyVersion};

use super::context::Context;
use super::documents;
use super::error::IamError;
use super::formatting;
use super::paging::Paging;
use super::policies::{SIZE_MAX, SIZE_QUOTA};

const VERSIONS_MAX: usize = 5;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NewVersion {
    policy_arn: String,
    policy_document: String,
    #[serde(default)]
    set_as_default: bool,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct VersionRequest {
    policy_arn: String,
    version_id: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ListVersions {
    policy_arn: String,
    #[serde(flatten)]
    paging: Paging,
}

pub(super) async fn create(context: &Context<'_>, request: NewVersion) -> Result<Value, IamError> {
    let (text, kind) = (&request.policy_document, PolicyKind::Identity);
    let document = documents::validate_with_limit(text, kind, SIZE_QUOTA, SIZE_MAX)?;
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        if policy.versions.len() >= VERSIONS_MAX {
            return Err(IamError::TooManyVersions {
                limit: VERSIONS_MAX,
            });
        }
        policy.last_version += 1;
        policy.updated_at_ms = context.now_ms();
        let version = PolicyVersion {
            number: policy.last_version,
            document: document.clone(),
            created_at_ms: policy.updated_at_ms,
        };
        if request.set_as_default {
            policy.default_version = version.number;
        }
        let mut rendered = render(policy, &version);
        // AWS omits the document from this response.
        rendered["Document"] = Value::Null;
        policy.versions.push(version);
        Ok(json!({"PolicyVersion": rendered}))
    });
    edited.await
}

pub(super) fn get(context: &Context<'_>, request: &VersionRequest) -> Result<Value, IamError> {
    let policy = context.policy(&request.policy_arn);
    let policy = policy.map_err(|error| request.to_version_error(error))?;
    let version = &policy.versions[request.index(&policy)?];
    Ok(json!({"PolicyVersion": render(&policy, version)}))
}

/// Lists the versions of a policy, newest first.
pub(super) fn list(context: &Context<'_>, request: &ListVersions) -> Result<Value, IamError> {
    let policy = context.policy(&request.policy_arn)?;
    let versions = policy.versions.iter().rev().map(|version| {
        let mut rendered = render(&policy, version);
        rendered["Document"] = Value::Null;
        rendered
    });
    request.paging.page_by_index("Versions", versions)
}

pub(super) async fn set_default(
    context: &Context<'_>,
    request: VersionRequest,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        policy.default_version = policy.versions[request.index(policy)?].number;
        policy.updated_at_ms = context.now_ms();
        Ok(Value::Null)
    });
    edited
        .await
        .map_err(|error| request.to_version_error(error))
}

pub(super) async fn delete(
    context: &Context<'_>,
    request: VersionRequest,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        let index = request.index(policy)?;
        if policy.versions[index].number == policy.default_version {
            let text = "Cannot delete the default version of a policy.";
            return Err(IamError::DeleteConflict(text));
        }
        policy.versions.remove(index);
        Ok(Value::Null)
    });
    edited
        .await
        .map_err(|error| request.to_version_error(error))
}

impl VersionRequest {
    /// Converts a "policy not found" error to "version not found". When a request asks for a
    /// specific version of a policy that does not exist, AWS reports that the version is missing.
    fn to_version_error(&self, error: IamError) -> IamError {
        match error {
            IamError::NoSuchPolicy { arn } => IamError::NoSuchVersion {
                arn,
                version: self.version_id.clone(),
            },
            error => error,
        }
    }

    fn index(&self, policy: &ManagedPolicy) -> Result<usize, IamError> {
        let mut versions = policy.versions.iter();
        let index = versions.position(|version| format!("v{}", version.number) == self.version_id);
        index.ok_or_else(|| IamError::NoSuchVersion {
            arn: self.policy_arn.clone(),
            version: self.version_id.clone(),
        })
    }
}

fn render(policy: &ManagedPolicy, version: &PolicyVersion) -> Value {
    json!({
        "Document": formatting::document(&version.document),
        "VersionId": format!("v{}", version.number),
        "IsDefaultVersion": version.number == policy.default_version,
        "CreateDate": formatting::time(version.created_at_ms),
    })
}
