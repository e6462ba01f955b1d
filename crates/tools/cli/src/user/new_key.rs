use serde::Serialize;

use super::iam::{Iam, IamError, text};
use super::{Output, json};
use crate::new_profile::{ProfileNames, comment, print, section};
use crate::say::complain;

/// An access key that was just made: nobody can be told its secret again.
#[derive(Serialize)]
struct NewKey {
    user: String,
    access_key_id: String,
    secret_access_key: String,
}

/// Creates an access key and prints it. If it cannot be printed, it is deleted again.
pub(super) fn create(iam: &Iam, user: &str, output: Output) -> Result<(), IamError> {
    let key = make(iam, user)?;
    print(&key.shown(output)?).map_err(|error| {
        let id = key.access_key_id;
        match iam.call(
            "DeleteAccessKey",
            &[("UserName", user), ("AccessKeyId", &id)],
        ) {
            Ok(_) => IamError::NotPrinted(error),
            Err(_) => IamError::NotPrintedOrDeleted { id, error },
        }
    })
}

fn make(iam: &Iam, user: &str) -> Result<NewKey, IamError> {
    let created = iam.call("CreateAccessKey", &[("UserName", user)]);
    let created = created.map_err(|error| match error.has_code("LimitExceeded") {
        true => IamError::TwoKeys(user.to_owned()),
        false => error,
    })?;
    let key = &created["AccessKey"];
    Ok(NewKey {
        user: text(key, "UserName")?,
        access_key_id: text(key, "AccessKeyId")?,
        secret_access_key: text(key, "SecretAccessKey")?,
    })
}

impl NewKey {
    /// In the format of `~/.aws/credentials`, so that it can be appended there. What else is to be said goes to
    /// standard error.
    fn shown(&self, output: Output) -> Result<String, IamError> {
        if output == Output::Json {
            return json(self);
        }
        let NewKey {
            user,
            access_key_id,
            secret_access_key,
        } = self;
        let profile = ProfileNames::of_standard_output().reserve(user);
        // A comment, in case standard error goes to the same file.
        let note = format!(
            "The secret is shown only once. In ~/.aws/credentials, select it with AWS_PROFILE={profile}."
        );
        complain(comment(&note).trim_end());
        Ok(section(&profile, access_key_id, secret_access_key))
    }
}
