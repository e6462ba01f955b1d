//! The IAM and STS requests.

use percent_encoding::percent_decode_str;
use serde_json::Value;
use squorum_client::aws::{CallError, Client, Element, Service};
use squorum_types::AccountId;
use squorum_types::names::RESOURCES_FILE_TAG as FILE_TAG;

use super::{Existing, PAGES_MAX, RequestFailed, attributes, failed, found, too_many_pages};
use crate::model::{Kind, Settings, is_empty};
use crate::scope::Scope;

/// The name under which the policies that a file cannot declare are reported.
pub(crate) const OTHER_POLICIES: &str = "other-policies";
pub(crate) const TRUST: &str = "assume-role-policy";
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

/// A user or a role. The actions for both differ only in that word.
#[derive(Clone, Copy)]
pub(crate) struct Identity<'a>(pub(crate) &'a Client, pub(crate) Kind, pub(crate) &'a str);

impl Identity<'_> {
    pub(crate) async fn read(self, with_policy: bool) -> Result<Existing, RequestFailed> {
        let entity = self.call("Get*", Vec::new()).await?.into_child(self.word());
        let mut settings = Settings::default();
        for field in self.1.fields() {
            match entity.text_of(field.attribute) {
                "" => {}
                text if field.key == TRUST => settings.set(TRUST, document(text)),
                text => settings.set(field.key, field.parse(text)),
            }
        }
        let tag = entity
            .items("Tags")
            .iter()
            .find(|it| it.text_of("Key") == FILE_TAG);
        settings.set_file(tag.map(|it| it.text_of("Value")));
        let parameters = vec![("PolicyName", POLICY_NAME.to_owned())];
        if with_policy && let Some(policy) = found(self.call("Get*Policy", parameters).await)? {
            settings.set("policy", document(policy.text_of("PolicyDocument")));
        }
        Ok(Existing {
            id: self.2.to_owned(),
            arn: entity.text_of("Arn").to_owned(),
            settings,
        })
    }

    /// Creates the identity. Its policy needs a second request, until which it has no permissions.
    pub(crate) async fn create(self, settings: &Settings) -> Result<(), RequestFailed> {
        let mut parameters = parameters(settings, |_| true);
        if let Some(file) = settings.file() {
            parameters.push(("Tags.member.1.Key", FILE_TAG.to_owned()));
            parameters.push(("Tags.member.1.Value", file.to_owned()));
        }
        match self.call("Create*", parameters).await {
            // An earlier attempt or another node has created it.
            Err(failure) if failure.error.has_code("EntityAlreadyExists") => {}
            result => drop(result?),
        }
        if is_empty(settings.get("policy")) {
            return Ok(());
        }
        self.update(settings, &["policy"]).await
    }

    pub(crate) async fn update(
        self,
        settings: &Settings,
        keys: &[&str],
    ) -> Result<(), RequestFailed> {
        let document = |key| ("PolicyDocument", settings.get(key).to_string());
        if keys.contains(&TRUST) {
            self.call("UpdateAssume*Policy", vec![document(TRUST)])
                .await?;
        }
        let changed = parameters(settings, |key| key != TRUST && keys.contains(&key));
        if !changed.is_empty() {
            self.call("Update*", changed).await?;
        }
        if keys.contains(&"policy") && is_empty(settings.get("policy")) {
            self.remove_policy(POLICY_NAME).await?;
        } else if keys.contains(&"policy") {
            let name = ("PolicyName", POLICY_NAME.to_owned());
            self.call("Put*Policy", vec![name, document("policy")])
                .await?;
        }
        if keys.contains(&OTHER_POLICIES) {
            for policy in self.other_policies().await? {
                self.remove_policy(&policy).await?;
            }
        }
        Ok(())
    }

    /// Returns the names of the undeclared inline policies and the ARNs of the attached policies.
    pub(crate) async fn other_policies(self) -> Result<Vec<String>, RequestFailed> {
        let mut policies = self.list("List*Policies", "PolicyNames", "").await?;
        policies.retain(|name| name != POLICY_NAME);
        policies.extend(
            self.list("ListAttached*Policies", "AttachedPolicies", "PolicyArn")
                .await?,
        );
        Ok(policies)
    }

    async fn remove_policy(self, policy: &str) -> Result<(), RequestFailed> {
        let (action, key) = if policy.starts_with("arn:") {
            ("Detach*Policy", "PolicyArn")
        } else {
            ("Delete*Policy", "PolicyName")
        };
        found(self.call(action, vec![(key, policy.to_owned())]).await).map(drop)
    }

    /// Deletes the identity. IAM requires its access keys and policies to be removed first.
    pub(crate) async fn delete(self) -> Result<(), RequestFailed> {
        if self.1 == Kind::User {
            for id in self
                .list("ListAccessKeys", "AccessKeyMetadata", "AccessKeyId")
                .await?
            {
                self.call("DeleteAccessKey", vec![("AccessKeyId", id)])
                    .await?;
            }
        }
        self.update(&Settings::default(), &["policy", OTHER_POLICIES])
            .await?;
        self.call("Delete*", Vec::new()).await.map(drop)
    }

    /// Returns the names of all users or of all roles.
    pub(crate) async fn names(client: &Client, kind: Kind) -> Result<Vec<String>, RequestFailed> {
        let all = Identity(client, kind, "");
        let word = all.word();
        all.list("List*s", &format!("{word}s"), &format!("{word}Name"))
            .await
    }

    /// Returns one `member` of each element of a list, or the element's own text if it has none.
    async fn list(
        self,
        action: &str,
        list: &str,
        member: &str,
    ) -> Result<Vec<String>, RequestFailed> {
        let (mut texts, mut parameters) = (Vec::new(), Vec::new());
        for _ in 0..PAGES_MAX {
            let page = self.call(action, parameters).await?;
            let elements = page.items(list).iter();
            texts.extend(elements.map(|it| it.child(member).unwrap_or(it).text.clone()));
            match page.text_of("Marker") {
                "" => return Ok(texts),
                marker => parameters = vec![("Marker", marker.to_owned())],
            }
        }
        Err(too_many_pages(action))
    }

    fn word(self) -> &'static str {
        if self.1 == Kind::User { "User" } else { "Role" }
    }

    /// Calls an action, in whose name `*` stands for `User` or `Role`.
    async fn call(
        self,
        action: &str,
        parameters: Vec<(&str, String)>,
    ) -> Result<Element, RequestFailed> {
        let (action, key) = (
            action.replace('*', self.word()),
            format!("{}Name", self.word()),
        );
        let mut parameters = parameters;
        if !self.2.is_empty() {
            parameters.push((&key, self.2.to_owned()));
        }
        let result = self.0.query(Service::Iam, &action, &parameters).await;
        result.map_err(failed(&action, self.2))
    }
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
