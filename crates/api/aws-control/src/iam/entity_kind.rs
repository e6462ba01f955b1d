use squorum_identities::{role_arn, user_arn};
use squorum_proto::identity::{Entity, Role, User};

use super::records::NamedRecord;

/// A trait for the two kinds of IAM entity that can have policies: users and roles.
pub(crate) trait EntityKind: NamedRecord {
    const NOUN: &'static str;
    const TYPE_NAME: &'static str;
    const INLINE_POLICY: &'static str;
    const ID_PREFIX: &'static str;
    /// Maximum combined size of the entity's inline policies, in characters.
    const INLINE_POLICIES_MAX: usize;
    const COUNT_QUOTA: &'static str;
    const COUNT_MAX: usize;
    const ATTACHED_QUOTA: &'static str;
    const TAGS_QUOTA: &'static str;

    fn entity(&mut self) -> &mut Entity;
    fn arn(entity: &Entity) -> String;
}

impl EntityKind for User {
    const NOUN: &'static str = "user";
    const TYPE_NAME: &'static str = "User";
    const INLINE_POLICY: &'static str = "user policy";
    const ID_PREFIX: &'static str = "AIDA";
    const INLINE_POLICIES_MAX: usize = 2_048;
    const COUNT_QUOTA: &'static str = "UsersPerAccount";
    const COUNT_MAX: usize = 5_000;
    const ATTACHED_QUOTA: &'static str = "PoliciesPerUser";
    const TAGS_QUOTA: &'static str = "TagsPerUser";

    fn entity(&mut self) -> &mut Entity {
        self.entity.get_or_insert_default()
    }

    fn arn(entity: &Entity) -> String {
        user_arn(entity)
    }
}

impl EntityKind for Role {
    const NOUN: &'static str = "role";
    const TYPE_NAME: &'static str = "Role";
    const INLINE_POLICY: &'static str = "role policy";
    const ID_PREFIX: &'static str = "AROA";
    const INLINE_POLICIES_MAX: usize = 10_240;
    const COUNT_QUOTA: &'static str = "RolesPerAccount";
    const COUNT_MAX: usize = 1_000;
    const ATTACHED_QUOTA: &'static str = "PoliciesPerRole";
    const TAGS_QUOTA: &'static str = "TagsPerRole";

    fn entity(&mut self) -> &mut Entity {
        self.entity.get_or_insert_default()
    }

    fn arn(entity: &Entity) -> String {
        role_arn(entity)
    }
}
