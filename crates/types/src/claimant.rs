//! Identifies who holds a part of a resource that callers share.

use std::hash::{DefaultHasher, Hash, Hasher};

use crate::Caller;

/// The account and the principal that a use of a shared resource is charged to.
///
/// Shares are compared between accounts first, so that an account gains nothing by creating more
/// users, and then between the principals of an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Claimant {
    pub account: u64,
    pub principal: u64,
}

impl Claimant {
    /// Creates a claimant for a part of `account` that `key` identifies.
    pub fn new(account: &str, key: impl Hash) -> Claimant {
        let mut hasher = DefaultHasher::new();
        key.hash(&mut hasher);
        Claimant {
            account: account.parse().unwrap_or(u64::MAX),
            principal: hasher.finish(),
        }
    }

    /// Creates a claimant whose account is unknown. All such claimants share one account.
    pub fn unidentified(key: impl Hash) -> Claimant {
        Claimant::new("", key)
    }

    /// Creates the claimant for the principal with this ARN. All sessions of a role are one claimant.
    pub fn principal(account: &str, arn: &str) -> Claimant {
        let role = arn.rsplit_once('/').map(|(role, _)| role);
        let role = role.filter(|it| it.contains(":assumed-role/"));
        Claimant::new(account, role.unwrap_or(arn))
    }
}

impl Caller {
    /// Returns the claimant for the caller's requests. Callers that are neither users nor roles are
    /// told apart by their addresses.
    pub fn claimant(&self) -> Claimant {
        match self.is_user_or_role() {
            true => Claimant::principal(self.account.as_str(), &self.principal),
            false => Claimant::new(self.account.as_str(), self.source_address),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sessions_of_a_role_are_one_claimant_but_users_on_one_path_are_not() {
        let of = |name| Claimant::principal("1", &format!("arn:aws:sts::1:{name}"));
        assert_eq!(of("assumed-role/app/a"), of("assumed-role/app/b"));
        assert_ne!(of("assumed-role/app/a"), of("assumed-role/job/a"));
        assert_ne!(of("user/team/a"), of("user/team/b"));
    }
}
