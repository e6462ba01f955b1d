//! `squorum user list`: lists users with their access keys and policies.

use serde::Serialize;
use squorum_client::aws::Element;
use squorum_client::output::{Output, json_pretty};
use squorum_client::table;

use super::requests::{Iam, IamError, text};

#[derive(Serialize)]
struct UserSummary {
    name: String,
    access_keys: Vec<KeySummary>,
    /// The names of the user's inline policies, followed by the ARNs of its managed policies.
    policies: Vec<String>,
}

#[derive(Serialize)]
struct KeySummary {
    id: String,
    is_active: bool,
    created_at: String,
    /// The time of the key's last use, or `None` if it has never been used.
    last_used_at: Option<String>,
}

pub(super) fn list(iam: &Iam, output: Output) -> Result<String, IamError> {
    let mut users = Vec::new();
    for user in iam.list("ListUsers", &[], "Users")? {
        match user_summary(iam, &text(&user, "UserName")?) {
            Ok(user) => users.push(user),
            // The user was deleted after the list was fetched.
            Err(error) if error.has_code("NoSuchEntity") => {}
            Err(error) => return Err(error),
        }
    }
    match output {
        Output::Json => Ok(json_pretty(&users)?),
        Output::Text if users.is_empty() => {
            Ok("There are no users. Create one with `squorum user add NAME`.".to_owned())
        }
        Output::Text => Ok(rows(&users)),
    }
}

fn user_summary(iam: &Iam, name: &str) -> Result<UserSummary, IamError> {
    let user = [("UserName", name)];
    let keys = iam.list("ListAccessKeys", &user, "AccessKeyMetadata")?;
    let keys = keys.iter().map(|key| key_summary(iam, key));
    let access_keys = keys.collect::<Result<_, _>>()?;
    let inline = iam.list("ListUserPolicies", &user, "PolicyNames")?;
    let inline = inline.into_iter().map(|name| name.text);
    let mut policies: Vec<String> = inline.collect();
    for policy in iam.list("ListAttachedUserPolicies", &user, "AttachedPolicies")? {
        policies.push(text(&policy, "PolicyArn")?);
    }
    Ok(UserSummary {
        name: name.to_owned(),
        access_keys,
        policies,
    })
}

fn key_summary(iam: &Iam, key: &Element) -> Result<KeySummary, IamError> {
    let id = text(key, "AccessKeyId")?;
    let used = iam.call("GetAccessKeyLastUsed", &[("AccessKeyId", &id)])?;
    let used = used.into_child("AccessKeyLastUsed");
    Ok(KeySummary {
        is_active: text(key, "Status")? == "Active",
        created_at: text(key, "CreateDate")?,
        last_used_at: used.child("LastUsedDate").map(|it| it.text.clone()),
        id,
    })
}

/// Formats a table with one row per access key. A user without keys also gets a row.
fn rows(users: &[UserSummary]) -> String {
    let mut rows = table::plain(&["USER", "ACCESS KEY", "STATE", "LAST USED", "POLICIES"]);
    for user in users {
        let names = user.policies.iter();
        let names = names.map(|policy| policy.rsplit('/').next().unwrap_or(policy));
        let policies = match names.collect::<Vec<_>>().join(",") {
            none if none.is_empty() => "-".to_owned(),
            names => names,
        };
        for key in &user.access_keys {
            let state = match key.is_active {
                true => "active",
                false => "disabled",
            };
            let used = key.last_used_at.as_deref().unwrap_or("never");
            rows.add_row([&user.name, &key.id, state, used, &policies]);
        }
        if user.access_keys.is_empty() {
            rows.add_row([&user.name, "-", "-", "-", &policies]);
        }
    }
    table::text(&rows)
}
