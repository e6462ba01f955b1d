//! The names of schedules and their groups.

use std::fmt;

use squorum_types::{AccountId, Caller, Region};

use crate::SERVICE_PRINCIPAL;

/// The group that every account has in every region.
pub const DEFAULT_GROUP: &str = "default";
const NAME_BYTES_MAX: usize = 64;

/// Returns `true` if `name` consists of 1 to 64 letters, digits, hyphens, underscores and periods.
pub fn is_valid_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
}

/// An ARN of the form `arn:aws:scheduler:REGION:ACCOUNT:schedule-group/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupArn {
    pub region: Region,
    pub account: AccountId,
    name: String,
}

impl GroupArn {
    /// Returns `None` if the name is [invalid](is_valid_name).
    pub fn new(region: Region, account: AccountId, name: &str) -> Option<GroupArn> {
        is_valid_name(name).then(|| GroupArn {
            region,
            account,
            name: name.to_owned(),
        })
    }

    pub fn default_in(region: Region, account: AccountId) -> GroupArn {
        GroupArn {
            region,
            account,
            name: DEFAULT_GROUP.to_owned(),
        }
    }

    pub fn parse(text: &str) -> Option<GroupArn> {
        let (partition, rest) = text.strip_prefix("arn:")?.split_once(":scheduler:")?;
        let (scope, name) = rest.split_once(":schedule-group/")?;
        let (region, account) = scope.split_once(':')?;
        let region = Region::parse(region).filter(|it| it.partition() == partition)?;
        GroupArn::new(region, AccountId::parse(account)?, name)
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn is_default(&self) -> bool {
        self.name == DEFAULT_GROUP
    }

    /// Returns the ARN of a schedule in this group, or `None` if the name is invalid.
    pub fn schedule(&self, name: &str) -> Option<ScheduleArn> {
        is_valid_name(name).then(|| ScheduleArn {
            group: self.clone(),
            name: name.to_owned(),
        })
    }

    /// Returns the caller that operates on the group's queue.
    pub fn caller(&self) -> Caller {
        Caller::service(SERVICE_PRINCIPAL, self.account.clone(), self.region.clone())
    }

    /// Returns the part of an ARN that precedes the resource type.
    pub(crate) fn scope(region: &Region, account: &AccountId) -> String {
        format!("arn:{}:scheduler:{region}:{account}:", region.partition())
    }
}

impl fmt::Display for GroupArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scope = GroupArn::scope(&self.region, &self.account);
        write!(f, "{scope}schedule-group/{}", self.name)
    }
}

/// An ARN of the form `arn:aws:scheduler:REGION:ACCOUNT:schedule/GROUP/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ScheduleArn {
    pub group: GroupArn,
    name: String,
}

impl ScheduleArn {
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Display for ScheduleArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scope = GroupArn::scope(&self.group.region, &self.group.account);
        write!(f, "{scope}schedule/{}/{}", self.group.name, self.name)
    }
}
