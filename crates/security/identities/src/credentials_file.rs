//! Validates the root access keys of a credentials file.

use std::fmt;

use squorum_types::AccountId;
use thiserror::Error;

/// Shorter ids are taken from nobody; longer ones AWS has none of.
const ID_CHARACTERS: std::ops::RangeInclusive<usize> = 4..=128;
/// A secret that can be guessed protects nothing.
const SECRET_CHARACTERS_MIN: usize = 16;
/// A cluster is founded by one command, which has room for an account and a key holder of each.
const ROOT_KEYS_MAX: usize = 31;

/// A section of the file.
#[derive(Clone, PartialEq, Eq)]
pub struct Profile {
    pub name: String,
    pub access_key_id: String,
    pub secret: String,
    /// `aws_account_id`, where the file says it.
    pub account: Option<String>,
}

/// Why a file is of no use. No secret is repeated.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CredentialsFileError {
    #[error("it has no section with an access key")]
    NoProfile,
    #[error(
        "section [{0}] has a comment or an indented line after the secret, or the secret is not \
         UTF-8; the AWS CLI would read that as part of the secret"
    )]
    AmbiguousSecret(String),
    #[error("section [{profile}] lacks {setting}")]
    Missing {
        profile: String,
        setting: &'static str,
    },
    #[error(
        "section [{0}] has an access key id that is not 4 to 128 letters, digits and underscores"
    )]
    Id(String),
    #[error("section [{0}] has a secret shorter than {SECRET_CHARACTERS_MIN} characters")]
    ShortSecret(String),
    #[error("section [{profile}] has the account {account}, which is not twelve digits")]
    Account { profile: String, account: String },
    #[error("access key id {0} is there twice")]
    Twice(String),
    #[error("it has {0} access keys; a cluster is founded with {ROOT_KEYS_MAX} at most")]
    TooMany(usize),
}

impl Profile {
    /// The account whose root key this is: the one that it names, or that its name or its id is; else the
    /// default one.
    fn root_of(&self) -> Result<AccountId, CredentialsFileError> {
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

/// Validates the keys and assigns each to the root of an account.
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
            return Err(CredentialsFileError::Twice(id.clone()));
        }
        keys.push((profile.root_of()?, profile));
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
