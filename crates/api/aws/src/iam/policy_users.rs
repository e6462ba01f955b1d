use serde::Deserialize;
use serde_json::{Value, json};
use squorum_proto::identity::{Entity, Role, User};
use squorum_records::Records;

use super::context::Context;
use super::error::IamError;
use super::holder::Holder;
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
pub(super) fn list(
    context: &Context<'_, impl Records>,
    request: &ListEntities,
) -> Result<Value, IamError> {
    context.policy(&request.policy_arn)?;
    let roles = request.of::<Role>(context);
    let users = request.of::<User>(context);
    let page = request.paging.page("Entities", roles.chain(users))?;
    let of = |name: &str| {
        let entities = page["Entities"].as_array().into_iter().flatten();
        let is_it = |entity: &&Value| entity.get(format!("{name}Name")).is_some();
        entities.filter(is_it).cloned().collect::<Value>()
    };
    Ok(json!({
        "PolicyGroups": [],
        "PolicyRoles": of(Role::TITLE),
        "PolicyUsers": of(User::TITLE),
        "IsTruncated": page["IsTruncated"],
        "Marker": page["Marker"],
    }))
}

impl ListEntities {
    fn of<H: Holder>(
        &self,
        context: &Context<'_, impl Records>,
    ) -> impl Iterator<Item = Result<(String, Value), IamError>> {
        let kind = self.entity_filter.as_deref();
        let is_asked = kind.is_none_or(|kind| kind == H::TITLE);
        let records = is_asked.then(|| context.records::<H>(None));
        records.into_iter().flatten().filter_map(|record| {
            let shown = record.map(|(name, mut holder)| self.shown::<H>(&name, holder.entity()));
            shown.transpose()
        })
    }

    /// Returns the pagination key and list item for an entity, or `None` if the entity does not
    /// match the request's filters.
    fn shown<H: Holder>(&self, name: &str, entity: &Entity) -> Option<(String, Value)> {
        let is_attached = entity.attached_policies.contains(&self.policy_arn);
        let is_boundary = entity.permissions_boundary == self.policy_arn;
        let is_used_so = match self.policy_usage_filter.as_deref() {
            Some("PermissionsPolicy") => is_attached,
            Some(_) => is_boundary,
            None => is_attached || is_boundary,
        };
        let prefix = self.path_prefix.as_deref().unwrap_or("/");
        if !is_used_so || !entity.path.starts_with(prefix) {
            return None;
        }
        let title = H::TITLE;
        let shown = json!({
            (format!("{title}Name")): entity.name,
            (format!("{title}Id")): entity.id,
        });
        Some((format!("{title}/{name}"), shown))
    }
}
