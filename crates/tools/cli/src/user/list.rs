use serde::Serialize;
use serde_json::Value;

use super::iam::{Iam, IamError, text};
use super::{Output, json};
use crate::table;

#[derive(Serialize)]
struct ShownUser {
    name: String,
    access_keys: Vec<ShownKey>,
    /// Names of his own policies, ARNs of those that others can have, too.
    policies: Vec<String>,
}

#[derive(Serialize)]
struct ShownKey {
    id: String,
    is_active: bool,
    created_at: String,
    /// `None`: never.
    last_used_at: Option<String>,
}

pub(super) fn list(iam: &Iam, output: Output) -> Result<String, IamError> {
    let mut users = Vec::new();
    for user in iam.list("ListUsers", &[], "Users")? {
        match shown(iam, &text(&user, "UserName")?) {
            Ok(user) => users.push(user),
            // Removed meanwhile.
            Err(error) if error.has_code("NoSuchEntity") => {}
            Err(error) => return Err(error),
        }
    }
    match output {
        Output::Json => json(&users),
        Output::Text if users.is_empty() => {
            Ok("There are no users yet: `squorum user add NAME` makes one.".to_owned())
        }
        Output::Text => Ok(rows(&users)),
    }
}

fn shown(iam: &Iam, name: &str) -> Result<ShownUser, IamError> {
    let user = [("UserName", name)];
    let keys = iam.list("ListAccessKeys", &user, "AccessKeyMetadata")?;
    let keys = keys.iter().map(|key| shown_key(iam, key));
    let access_keys = keys.collect::<Result<_, _>>()?;
    let own = iam.list("ListUserPolicies", &user, "PolicyNames")?;
    let own = own.iter().filter_map(Value::as_str).map(str::to_owned);
    let mut policies: Vec<String> = own.collect();
    for policy in iam.list("ListAttachedUserPolicies", &user, "AttachedPolicies")? {
        policies.push(text(&policy, "PolicyArn")?);
    }
    Ok(ShownUser {
        name: name.to_owned(),
        access_keys,
        policies,
    })
}

fn shown_key(iam: &Iam, key: &Value) -> Result<ShownKey, IamError> {
    let id = text(key, "AccessKeyId")?;
    let used = iam.call("GetAccessKeyLastUsed", &[("AccessKeyId", &id)])?;
    let last_used_at = used["AccessKeyLastUsed"]["LastUsedDate"].as_str();
    Ok(ShownKey {
        is_active: text(key, "Status")? == "Active",
        created_at: text(key, "CreateDate")?,
        last_used_at: last_used_at.map(str::to_owned),
        id,
    })
}

/// A line for each key, and one for each user without any.
fn rows(users: &[ShownUser]) -> String {
    let mut rows = table::plain(&["USER", "KEY", "STATE", "LAST USED", "POLICIES"]);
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
