//! Handles the tags and source identity of role sessions. Both can be set by the `AssumeRole`
//! request or inherited from the calling session.

use std::collections::BTreeSet;

use serde::Deserialize;
use squorum_pipeline::{AccessRequest, Requirement};
use squorum_policy::Principal;
use squorum_proto::identity::{SessionToken, Tag};

use crate::iam::IamError;

/// Maximum total size of a session's tags. This keeps the session token within the HTTP header size
/// limit.
const BYTES_MAX: usize = 4_096;

/// The parameters of an `AssumeRole` request that set tags and the source identity.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Requested {
    #[serde(default)]
    tags: Vec<RequestedTag>,
    #[serde(default)]
    transitive_tag_keys: Vec<String>,
    source_identity: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct RequestedTag {
    key: String,
    value: String,
}

#[derive(Debug)]
pub(super) struct SessionTags {
    tags: Vec<Tag>,
    transitive_keys: Vec<String>,
    source_identity: Option<String>,
}

impl Requested {
    /// Validates the requested values and merges in those inherited from the calling session.
    pub(super) fn resolve(&self, caller: &Principal) -> Result<SessionTags, IamError> {
        let invalid = |text| Err(IamError::InvalidParameterValue(text));
        let keys: BTreeSet<_> = self.tags.iter().map(|tag| tag.key.to_lowercase()).collect();
        let is_requested = |key: &String| keys.contains(&key.to_lowercase());
        if keys.len() < self.tags.len() {
            return invalid(
                "Duplicate tag keys found. Please note that Tag keys are case insensitive.",
            );
        }
        if keys.iter().any(|key| key.starts_with("aws:")) {
            return invalid("Session tag keys cannot start with \"aws:\".");
        }
        if !self.transitive_tag_keys.iter().all(is_requested) {
            return invalid(
                "The specified transitive tag key must be included in the requested tags.",
            );
        }
        if caller.transitive_tag_keys.iter().any(is_requested) {
            return invalid(
                "One of the specified transitive tag keys can't be set because it conflicts with a \
                 transitive tag key from the calling session.",
            );
        }
        if let (Some(inherited), Some(requested)) = (&caller.source_identity, &self.source_identity)
            && inherited != requested
        {
            let text = "The source identity is already set for this assume role session";
            return Err(IamError::validation(text));
        }
        let inherited = caller.transitive_tag_keys.iter().filter_map(|key| {
            let found = caller.tags.iter().find(|(name, _)| name == key);
            found.map(|(key, value)| (key, value))
        });
        let requested = self.tags.iter().map(|tag| (&tag.key, &tag.value));
        let tags = inherited.chain(requested).map(|(key, value)| Tag {
            key: key.clone(),
            value: value.clone(),
        });
        let transitive =
            BTreeSet::from_iter(self.transitive_tag_keys.iter().map(|it| it.to_lowercase()));
        let transitive = self
            .tags
            .iter()
            .filter(|tag| transitive.contains(&tag.key.to_lowercase()));
        let transitive = caller
            .transitive_tag_keys
            .iter()
            .chain(transitive.map(|tag| &tag.key));
        Ok(SessionTags {
            tags: tags.collect(),
            transitive_keys: transitive.cloned().collect(),
            source_identity: self
                .source_identity
                .clone()
                .or(caller.source_identity.clone()),
        })
    }
}

impl SessionTags {
    pub(super) fn source_identity(&self) -> Option<&str> {
        self.source_identity.as_deref()
    }

    /// Extends `access` with the extra permissions that are needed to set the tags and the source
    /// identity, and with the matching condition keys.
    pub(super) fn describe(&self, access: &mut AccessRequest<'_>) {
        if !self.tags.is_empty() {
            access
                .additional
                .push(("sts:TagSession", Requirement::Allowed));
        }
        let transitive = self.transitive_keys.iter().map(String::as_str);
        access.keys.add_set("sts:transitivetagkeys", transitive);
        if let Some(identity) = &self.source_identity {
            access
                .additional
                .push(("sts:SetSourceIdentity", Requirement::Allowed));
            access.keys.add("sts:sourceidentity", identity);
        }
    }

    /// Returns the size of the tags as a percentage of the limit, or `None` if there are no tags.
    pub(super) fn packed_size(&self) -> Result<Option<usize>, IamError> {
        let tags = self.tags.iter().map(|tag| tag.key.len() + tag.value.len());
        let bytes: usize = tags
            .chain(self.transitive_keys.iter().map(String::len))
            .sum();
        match (bytes * 100).div_ceil(BYTES_MAX) {
            0 => Ok(None),
            percent @ 1..=100 => Ok(Some(percent)),
            percent => Err(IamError::PackedTagsTooLarge { percent }),
        }
    }

    pub(super) fn add_to(&self, token: &mut SessionToken) {
        token.tags.clone_from(&self.tags);
        token.transitive_tag_keys.clone_from(&self.transitive_keys);
        token.source_identity = self.source_identity.clone().unwrap_or_default();
    }
}
