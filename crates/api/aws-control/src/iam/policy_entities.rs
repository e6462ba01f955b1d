use serde::Deserialize;
use serde_json::{Value, json};
use squorum_proto::identity::{Entity, Role, User};

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::paging::Paging;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ListEntities {
    policy_arn: String,
    entity_filter: Option<String>,
    path_prefix: Option<String>,
    policy_usage_filter: Option<String>,
    #[serde(flatten)]
    paging: Paging,
}

/// Lists the roles and users that have a policy attached or use it as their permissions boundary.
pub(super) fn list(context: &Context<'_>, request: &ListEntities) -> Result<Value, IamError> {
    context.policy(&request.policy_arn)?;
    let roles = request.entities_of_type::<Role>(context);
    let users = request.entities_of_type::<User>(context);
    let page = request.paging.page("Entities", roles.chain(users))?;
    let entities_of_type = |name: &str| {
        let entities = page["Entities"].as_array().into_iter().flatten();
        let has_type = |entity: &&Value| entity.get(format!("{name}Name")).is_some();
        entities.filter(has_type).cloned().collect::<Value>()
    };
    Ok(json!({
        "PolicyGroups": [],
        "PolicyRoles": entities_of_type(Role::TYPE_NAME),
        "PolicyUsers": entities_of_type(User::TYPE_NAME),
        "IsTruncated": page["IsTruncated"],
        "Marker": page["Marker"],
    }))
}

impl ListEntities {
    fn entities_of_type<H: EntityKind>(
        &self,
        context: &Context<'_>,
    ) -> impl Iterator<Item = Result<(String, Value), IamError>> {
        let kind = self.entity_filter.as_deref();
        let is_requested = kind.is_none_or(|kind| kind == H::TYPE_NAME);
        let records = is_requested.then(|| context.records::<H>(None));
        records.into_iter().flatten().filter_map(|record| {
            let rendered =
                record.map(|(name, mut principal)| self.render::<H>(&name, principal.entity()));
            rendered.transpose()
        })
    }

    /// Returns the pagination key and list item for an entity, or `None` if the entity does not
    /// match the request's filters.
    fn render<H: EntityKind>(&self, name: &str, entity: &Entity) -> Option<(String, Value)> {
        let is_attached = entity.attached_policies.contains(&self.policy_arn);
        let is_boundary = entity.permissions_boundary == self.policy_arn;
        let matches_usage = match self.policy_usage_filter.as_deref() {
            Some("PermissionsPolicy") => is_attached,
            Some(_) => is_boundary,
            None => is_attached || is_boundary,
        };
        let prefix = self.path_prefix.as_deref().unwrap_or("/");
        if !matches_usage || !entity.path.starts_with(prefix) {
            return None;
        }
        let title = H::TYPE_NAME;
        let rendered = json!({
            (format!("{title}Name")): entity.name,
            (format!("{title}Id")): entity.id,
        });
        Some((format!("{title}/{name}"), rendered))
    }
}
