use serde::Deserialize;
use serde_json::{Value, json};
use squorum_policy::PolicyKind;
use squorum_proto::identity::{ManagedPolicy, PolicyVersion};
use squorum_records::Records;

use super::context::Context;
use super::documents;
use super::error::IamError;
use super::paging::Paging;
use super::policies::{SIZE_MAX, SIZE_QUOTA};
use super::shown;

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
pub(super) struct VersionNamed {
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

pub(super) async fn create(
    context: &Context<'_, impl Records>,
    request: NewVersion,
) -> Result<Value, IamError> {
    let (text, kind) = (&request.policy_document, PolicyKind::Identity);
    let document = documents::checked_of_size(text, kind, SIZE_QUOTA, SIZE_MAX)?;
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        if policy.versions.len() >= VERSIONS_MAX {
            return Err(IamError::TooManyVersions { most: VERSIONS_MAX });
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
        let mut shown = shown(policy, &version);
        // AWS omits the document from this response.
        shown["Document"] = Value::Null;
        policy.versions.push(version);
        Ok(json!({"PolicyVersion": shown}))
    });
    edited.await
}

pub(super) fn get(
    context: &Context<'_, impl Records>,
    request: &VersionNamed,
) -> Result<Value, IamError> {
    let policy = context.policy(&request.policy_arn);
    let policy = policy.map_err(|error| request.about_version(error))?;
    let version = &policy.versions[request.place(&policy)?];
    Ok(json!({"PolicyVersion": shown(&policy, version)}))
}

/// Lists the versions of a policy, newest first.
pub(super) fn list(
    context: &Context<'_, impl Records>,
    request: &ListVersions,
) -> Result<Value, IamError> {
    let policy = context.policy(&request.policy_arn)?;
    let versions = policy.versions.iter().rev().map(|version| {
        let mut shown = shown(&policy, version);
        shown["Document"] = Value::Null;
        shown
    });
    request.paging.page_of_short("Versions", versions)
}

pub(super) async fn set_default(
    context: &Context<'_, impl Records>,
    request: VersionNamed,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        policy.default_version = policy.versions[request.place(policy)?].number;
        policy.updated_at_ms = context.now_ms();
        Ok(Value::Null)
    });
    edited.await.map_err(|error| request.about_version(error))
}

pub(super) async fn delete(
    context: &Context<'_, impl Records>,
    request: VersionNamed,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.policy_arn, |policy| {
        let place = request.place(policy)?;
        if policy.versions[place].number == policy.default_version {
            let text = "Cannot delete the default version of a policy.";
            return Err(IamError::DeleteConflict(text));
        }
        policy.versions.remove(place);
        Ok(Value::Null)
    });
    edited.await.map_err(|error| request.about_version(error))
}

impl VersionNamed {
    /// Converts a missing-policy error to a missing-version error, which is how AWS reports it.
    fn about_version(&self, error: IamError) -> IamError {
        match error {
            IamError::NoSuchPolicy { arn } => IamError::NoSuchVersion {
                arn,
                version: self.version_id.clone(),
            },
            error => error,
        }
    }

    fn place(&self, policy: &ManagedPolicy) -> Result<usize, IamError> {
        let mut versions = policy.versions.iter();
        let place = versions.position(|version| format!("v{}", version.number) == self.version_id);
        place.ok_or_else(|| IamError::NoSuchVersion {
            arn: self.policy_arn.clone(),
            version: self.version_id.clone(),
        })
    }
}

fn shown(policy: &ManagedPolicy, version: &PolicyVersion) -> Value {
    json!({
        "Document": shown::document(&version.document),
        "VersionId": format!("v{}", version.number),
        "IsDefaultVersion": version.number == policy.default_version,
        "CreateDate": shown::time(version.created_at_ms),
    })
}
