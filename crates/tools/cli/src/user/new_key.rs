//! Creates an access key and prints its secret.

use serde::Serialize;
use squorum_client::output::{Output, complain, json_pretty, make_private};

use super::requests::{Iam, IamError, text};
use crate::new_profile::{ProfileNames, comment, print, section};

/// A newly created access key. Its secret cannot be retrieved again.
#[derive(Serialize)]
struct NewKey {
    user: String,
    access_key_id: String,
    secret_access_key: String,
}

/// Creates an access key and prints it. If printing fails, the key is deleted.
pub(super) fn create(iam: &Iam, user: &str, output: Output) -> Result<(), IamError> {
    make_private()?;
    let key = create_access_key(iam, user)?;
    print(&key.format(output)?).map_err(|error| {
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

fn create_access_key(iam: &Iam, user: &str) -> Result<NewKey, IamError> {
    let created = iam.call("CreateAccessKey", &[("UserName", user)]);
    let created = created.map_err(|error| match error.has_code("LimitExceeded") {
        true => IamError::KeyLimit(user.to_owned()),
        false => error,
    })?;
    let key = &created.into_child("AccessKey");
    Ok(NewKey {
        user: text(key, "UserName")?,
        access_key_id: text(key, "AccessKeyId")?,
        secret_access_key: text(key, "SecretAccessKey")?,
    })
}

impl NewKey {
    /// Formats the key for standard output.
    ///
    /// The text format is meant to be appended to `~/.aws/credentials`, so the instructions for the
    /// user are printed to standard error instead.
    fn format(&self, output: Output) -> Result<String, IamError> {
        if output == Output::Json {
            return Ok(json_pretty(self)?);
        }
        let NewKey {
            user,
            access_key_id,
            secret_access_key,
        } = self;
        let profile = ProfileNames::from_standard_output().reserve(user);
        // Format the note as a comment, in case standard error is redirected to the same file.
        let note = format!(
            "The secret is shown only once. Add this profile to ~/.aws/credentials and \
             select it with AWS_PROFILE={profile}."
        );
        complain(comment(&note).trim_end());
        Ok(section(&profile, access_key_id, secret_access_key))
    }
}
