use std::sync::Arc;

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_pipeline::AccessRequest;
use squorum_policy::{Identity, Policy, PolicyKind};
use squorum_proto::identity::{Role, SessionToken};
use squorum_types::{AccountId, Caller};

use super::session_tags::{self, SessionTags};
use super::{session, web_identity};
use crate::iam::{Context, IamError, Subject, documents, trust};

const SECONDS_DEFAULT: u32 = 3_600;
/// Maximum session duration when a role is assumed with temporary credentials (role chaining).
const CHAINED_SECONDS_MAX: u32 = 3_600;
/// Maximum combined size of a session's inline policy and managed policy ARNs.
const POLICIES_MAX: usize = 2_048;
const MANAGED_POLICIES_MAX: usize = 10;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AssumeRole {
    role_arn: String,
    role_session_name: String,
    duration_seconds: Option<u32>,
    policy: Option<String>,
    #[serde(default)]
    policy_arns: Vec<ManagedArn>,
    external_id: Option<String>,
    serial_number: Option<String>,
    token_code: Option<String>,
    #[serde(flatten)]
    tags: session_tags::Requested,
    #[serde(default)]
    provided_contexts: Vec<Value>,
}

#[derive(Debug, Deserialize)]
struct ManagedArn {
    #[serde(default)]
    arn: String,
}

/// A request to assume a role, together with the role if it exists. A missing role is not reported
/// until after authorization, so that untrusted callers cannot discover which roles exist.
pub(crate) struct AssumedRole {
    request: AssumeRole,
    account: String,
    subject: Subject,
    tags: SessionTags,
    role: Option<(AccountId, Role, Arc<Policy>)>,
}

impl AssumedRole {
    pub(super) fn load(
        context: &Context<'_>,
        request: AssumeRole,
    ) -> Result<AssumedRole, IamError> {
        // AWS validates the parameters before it authorizes the caller.
        let account = request.role_account()?.to_owned();
        web_identity::check_session_name(
            &context.credential.principal,
            &request.role_session_name,
        )?;
        let tags = request.tags.resolve(&context.credential.principal)?;
        if context.credential.principal.identity == Identity::Root {
            let text = "Roles may not be assumed by root accounts.";
            return Err(IamError::AccessDenied(text.to_owned()));
        }
        let code = request.token_code.as_deref();
        session::reject_mfa(request.serial_number.as_deref(), code)?;
        let role = request.role(context)?;
        let mut subject = Subject::from_arn(request.role_arn.clone());
        let entity = role.as_ref().and_then(|(_, role, _)| role.entity.as_ref());
        subject.tags = entity.map(|entity| entity.tags.clone()).unwrap_or_default();
        Ok(AssumedRole {
            subject,
            tags,
            role,
            account,
            request,
        })
    }

    pub(super) fn describe<'a>(&'a self, caller: &'a Caller, request: &Value) -> AccessRequest<'a> {
        let mut access = self.subject.describe(caller, request);
        access.resource.account = &self.account;
        access.resource.policy = self.role.as_ref().map(|(_, _, trust)| Arc::clone(trust));
        access
            .keys
            .add("sts:rolesessionname", &self.request.role_session_name);
        if let Some(id) = &self.request.external_id {
            access.keys.add("sts:externalid", id);
        }
        self.tags.describe(&mut access);
        access
    }

    pub(super) fn assume(&self, context: &Context<'_>) -> Result<Value, IamError> {
        // The role must exist at this point. Otherwise, there would have been no trust policy to
        // allow the request, and authorization would have failed.
        let (account, role, trust_policy) = self.role.as_ref().ok_or(IamError::Internal)?;
        // Such a policy cannot be stored any more, but it can come from an older version.
        if let Identity::WebUser(user) = &context.credential.principal.identity
            && trust_policy.admits_strangers(&user.provider)
        {
            return Err(IamError::AccessDenied(trust::unrestricted(&user.provider)));
        }
        let request = &self.request;
        if !request.provided_contexts.is_empty() {
            let text = "Squorum does not support provided contexts (sts:SetContext).";
            return Err(IamError::AccessDenied(text.to_owned()));
        }
        let entity = role.entity.clone().unwrap_or_default();
        let seconds = request.seconds(context, role)?;
        let token = SessionToken {
            role: entity.name.clone(),
            entity_id: entity.id.clone(),
            session_name: request.role_session_name.clone(),
            ..SessionToken::default()
        };
        let mut token = request.with_session_policies(context, account, token)?;
        self.tags.add_to(&mut token);
        let packed_size = token.is_limited.then(|| {
            let size = size_of_policies(&token.policies, &token.managed_policies);
            (size * 100).div_ceil(POLICIES_MAX)
        });
        let packed_size = packed_size.max(self.tags.packed_size()?);
        let credentials = session::start(context, account, seconds, token)?;
        let (name, session) = (&entity.name, &request.role_session_name);
        Ok(json!({
            "Credentials": credentials,
            "AssumedRoleUser": {
                "AssumedRoleId": format!("{}:{session}", entity.id),
                "Arn": format!("arn:aws:sts::{account}:assumed-role/{name}/{session}"),
            },
            "PackedPolicySize": packed_size,
            "SourceIdentity": self.tags.source_identity(),
        }))
    }
}

/// Returns the combined size of a session's policies, for comparison with `POLICIES_MAX`.
fn size_of_policies(inline: &[String], managed_arns: &[String]) -> usize {
    let texts = inline.iter().chain(managed_arns);
    texts.map(|text| documents::size(text)).sum()
}

impl AssumeRole {
    /// Returns the account in the role's ARN.
    fn role_account(&self) -> Result<&str, IamError> {
        let parts: Vec<&str> = self.role_arn.splitn(6, ':').collect();
        match parts[..] {
            ["arn", _, "iam", "", account, path] if path.starts_with("role/") => Ok(account),
            _ => Err(IamError::validation(format!(
                "{} is invalid",
                self.role_arn
            ))),
        }
    }

    /// Loads the role, its account and its trust policy. Returns `None` if the role does not exist.
    fn role(
        &self,
        context: &Context<'_>,
    ) -> Result<Option<(AccountId, Role, Arc<Policy>)>, IamError> {
        let account = self.role_account()?;
        let Some(account) = AccountId::parse(account) else {
            return Ok(None);
        };
        let role = trust::find_role(context.identities, &account, &self.role_arn)?;
        Ok(role.map(|(role, trust_policy)| (account, role, trust_policy)))
    }

    fn seconds(&self, context: &Context<'_>, role: &Role) -> Result<u32, IamError> {
        let seconds = self.duration_seconds.unwrap_or(SECONDS_DEFAULT);
        if context.is_session() && seconds > CHAINED_SECONDS_MAX {
            return Err(IamError::validation(
                "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role \
                 chaining.",
            ));
        }
        match seconds > role.session_seconds_max {
            true => Err(IamError::validation(
                "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.",
            )),
            false => Ok(seconds),
        }
    }

    /// Validates the request's session policies and adds them to `token`.
    fn with_session_policies(
        &self,
        context: &Context<'_>,
        account: &AccountId,
        token: SessionToken,
    ) -> Result<SessionToken, IamError> {
        let policy = self.policy.as_deref();
        let policy = policy.map(|text| documents::validate(text, PolicyKind::Identity));
        let policies: Vec<_> = policy.transpose()?.into_iter().collect();
        let managed_policies: Vec<_> = self
            .policy_arns
            .iter()
            .map(|policy| policy.arn.clone())
            .collect();
        if managed_policies.len() > MANAGED_POLICIES_MAX {
            return Err(IamError::validation(
                "1 validation error detected: Value at 'policyArns' failed to satisfy constraint: Member \
                 must have length less than or equal to 10",
            ));
        }
        let size = size_of_policies(&policies, &managed_policies);
        if size > POLICIES_MAX {
            let percent = size * 100 / POLICIES_MAX;
            return Err(IamError::PackedPolicyTooLarge { percent });
        }
        for arn in &managed_policies {
            context.policy_for(account, arn)?;
        }
        Ok(SessionToken {
            is_limited: size > 0,
            policies,
            managed_policies,
            ..token
        })
    }
}
