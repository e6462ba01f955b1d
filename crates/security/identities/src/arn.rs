//! The ARNs of users, roles and managed policies.

use squorum_proto::identity::Entity;

pub fn user_arn(entity: &Entity) -> String {
    arn("user", &entity.account, &entity.path, &entity.name)
}

pub fn role_arn(entity: &Entity) -> String {
    arn("role", &entity.account, &entity.path, &entity.name)
}

pub fn policy_arn(account: &str, path: &str, name: &str) -> String {
    arn("policy", account, path, name)
}

fn arn(kind: &str, account: &str, path: &str, name: &str) -> String {
    format!("arn:aws:iam::{account}:{kind}{path}{name}")
}
