//! Validates the root access keys of a credentials file.

use std::fmt;

use squorum_types::AccountId;
use thiserror::Error;

/// The allowed length of an access key ID. The upper bound is the same as on AWS.
const ID_CHARACTERS: std::ops::RangeInclusive<usize> = 4..=128;
/// Minimum length of a secret access key. Shorter secrets are too easy to guess.
const SECRET_CHARACTERS_MIN: usize = 16;
/// Maximum number of root access keys in the file. When the cluster is bootstrapped, all of the
/// keys are written by a single command. A command can only write a limited number of records, and
/// each key needs up to two.
const ROOT_KEYS_MAX: usize = 31;

/// A profile from the credentials file.
#[derive(Clone, PartialEq, Eq)]
pub struct Profile {
    pub name: String,
    pub access_key_id: String,
    pub secret: String,
    /// The value of the optional `aws_account_id` setting.
    pub account: Option<String>,
}

/// An error in a credentials file. The messages never include a secret.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CredentialsFileError {
    #[error("the file has no section with an access key")]
    NoProfile,
    #[error(
        "the secret in section [{0}] is not valid UTF-8, or is followed by a comment or an \
         indented line, which the AWS CLI would read as part of the secret"
    )]
    AmbiguousSecret(String),
    #[error("section [{profile}] is missing {setting}")]
    Missing {
        profile: String,
        setting: &'static str,
    },
    #[error(
        "section [{0}] has an invalid access key ID: expected 4 to 128 letters, digits or \
         underscores"
    )]
    Id(String),
    #[error("section [{0}] has a secret shorter than {SECRET_CHARACTERS_MIN} characters")]
    ShortSecret(String),
    #[error("section [{profile}] has an invalid account ID {account}: expected 12 digits")]
    Account { profile: String, account: String },
    #[error("access key ID {0} appears more than once")]
    DuplicateId(String),
    #[error(
        "the file has {0} access keys, but a cluster can be bootstrapped with at most \
         {ROOT_KEYS_MAX}"
    )]
    TooMany(usize),
}

impl Profile {
    /// Returns the account that this root access key belongs to.
    ///
    /// The `aws_account_id` setting is used if it is present. Otherwise, we use the profile name or
    /// the access key ID if one of them is a valid account ID. As a last resort, the key belongs to
    /// the default account.
    fn account_id(&self) -> Result<AccountId, CredentialsFileError> {
        if let Some(account) = &self.account {
            return AccountId::parse(account).ok_or_else(|| CredentialsFileError::Account {
                profile: self.name.clone(),
                account: account.clone(),
            });
        }
        let named = AccountId::parse(&self.name).or_else(|| AccountId::parse(&self.access_key_id));
        Ok(named.unwrap_or_default())
    }
}

/// Validates the access keys and assigns each one to the root user of an account.
pub fn check_root_keys(
    profiles: Vec<Profile>,
) -> Result<Vec<(AccountId, Profile)>, CredentialsFileError> {
    let mut keys: Vec<(AccountId, Profile)> = Vec::new();
    for profile in profiles {
        let missing = |setting| CredentialsFileError::Missing {
            profile: profile.name.clone(),
            setting,
        };
        if profile.access_key_id.is_empty() {
            return Err(missing("aws_access_key_id"));
        }
        if profile.secret.is_empty() {
            return Err(missing("aws_secret_access_key"));
        }
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let id = &profile.access_key_id;
        if !ID_CHARACTERS.contains(&id.len()) || !id.chars().all(is_allowed) {
            return Err(CredentialsFileError::Id(profile.name));
        }
        if profile.secret.chars().count() < SECRET_CHARACTERS_MIN {
            return Err(CredentialsFileError::ShortSecret(profile.name));
        }
        let marks = ["\n", " #", " ;", "\t#", "\t;", "\u{fffd}"];
        if marks.iter().any(|mark| profile.secret.contains(mark)) {
            return Err(CredentialsFileError::AmbiguousSecret(profile.name));
        }
        if keys.iter().any(|(_, known)| known.access_key_id == *id) {
            return Err(CredentialsFileError::DuplicateId(id.clone()));
        }
        keys.push((profile.account_id()?, profile));
    }
    match keys.len() {
        0 => Err(CredentialsFileError::NoProfile),
        1..=ROOT_KEYS_MAX => Ok(keys),
        count => Err(CredentialsFileError::TooMany(count)),
    }
}

impl fmt::Debug for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Profile {{ name: {}, access_key_id: {}, .. }}",
            self.name, self.access_key_id
        )
    }
}
