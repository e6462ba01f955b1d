use super::PolicyKind;
use super::action::ActionPattern;
use super::listed::Listed;
use super::resource::ResourcePattern;
use super::who::Who;
use crate::condition::Condition;
use crate::context::Context;
use crate::error::Malformed;
use crate::json::Json;

const MEMBERS: [&str; 9] = [
    "Sid",
    "Effect",
    "Principal",
    "NotPrincipal",
    "Action",
    "NotAction",
    "Resource",
    "NotResource",
    "Condition",
];

#[derive(Clone, Debug)]
pub(crate) struct Statement {
    pub(crate) sid: Option<String>,
    /// The zero-based index of the statement in its policy.
    pub(crate) index: usize,
    pub(crate) effect: Effect,
    pub(crate) who: Who,
    actions: Listed<ActionPattern>,
    /// The resource patterns, or `None` if the statement applies to the resource that the policy is
    /// attached to.
    resources: Option<Listed<ResourcePattern>>,
    pub(super) conditions: Vec<Condition>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Allow,
    Deny,
}

impl Statement {
    pub(super) fn parse(
        json: &Json,
        kind: PolicyKind,
        has_variables: bool,
    ) -> Result<Statement, Malformed> {
        let members = json.members()?.only(&MEMBERS)?;
        let effect = parse_effect(members.get("Effect").ok_or(Malformed::Syntax)?, kind)?;
        let actions = Listed::parse(members, "Action", "NotAction")?;
        let resources = Listed::parse(members, "Resource", "NotResource")?;
        let conditions = match members.get("Condition") {
            Some(conditions) => Condition::parse_all(conditions, has_variables)?,
            None => Vec::new(),
        };
        let actions = actions.filter(|actions| !actions.patterns.is_empty());
        let actions = actions.ok_or(Malformed::NoAction)?;
        let who = Who::parse(members, kind)?;
        Ok(Statement {
            sid: parse_sid(json)?.map(str::to_owned),
            index: 0,
            effect,
            who,
            actions: actions.parse_each(|text| ActionPattern::parse(text, kind))?,
            resources: parse_resources(resources, kind, has_variables)?,
            conditions,
        })
    }

    /// Returns a statement that denies all actions to everyone except the root user of the account
    /// that owns the resource.
    pub(super) fn denies_all_but_root() -> Statement {
        let all_actions = Listed {
            is_negated: true,
            patterns: Vec::new(),
        };
        Statement {
            effect: Effect::Deny,
            actions: all_actions,
            ..Statement::says_nothing()
        }
    }

    /// Returns a statement that has no effect. It replaces an invalid statement, so that later
    /// statements keep their indexes.
    pub(super) fn says_nothing() -> Statement {
        Statement {
            sid: None,
            index: 0,
            effect: Effect::Allow,
            who: Who::EverybodyButRoot,
            actions: Listed {
                is_negated: false,
                patterns: Vec::new(),
            },
            resources: None,
            conditions: Vec::new(),
        }
    }

    /// Returns `true` if the statement's actions, resources and conditions match the request. The
    /// principal is checked separately.
    pub(crate) fn fits(&self, context: &Context<'_>) -> bool {
        let resources = self.resources.as_ref();
        self.actions.has(|action| action.fits(context))
            && resources.is_none_or(|resources| resources.has(|pattern| pattern.fits(context)))
            && self
                .conditions
                .iter()
                .all(|condition| condition.holds(context))
    }
}

fn parse_resources(
    resources: Option<Listed<&str>>,
    kind: PolicyKind,
    has_variables: bool,
) -> Result<Option<Listed<ResourcePattern>>, Malformed> {
    match (kind, resources) {
        (PolicyKind::Trust, Some(resources)) => {
            let name = if resources.is_negated {
                "NotResource"
            } else {
                "Resource"
            };
            Err(Malformed::ResourceInTrustPolicy(name))
        }
        (_, Some(resources)) if !resources.patterns.is_empty() => {
            let parse = |text: &str| ResourcePattern::parse(text, kind, has_variables);
            resources.parse_each(parse).map(Some)
        }
        (PolicyKind::Resource | PolicyKind::Trust, None) => Ok(None),
        _ => Err(Malformed::NoResource),
    }
}

/// Returns the statement's `Sid` element, if it has one.
pub(super) fn parse_sid(json: &Json) -> Result<Option<&str>, Malformed> {
    let sid = json.members()?.get("Sid");
    sid.map(Json::text).transpose()
}

/// Parses the `Effect` element. For backward compatibility, the value is case-insensitive in
/// resource-based policies.
fn parse_effect(json: &Json, kind: PolicyKind) -> Result<Effect, Malformed> {
    let text = json.text()?;
    let effects = [("Allow", Effect::Allow), ("Deny", Effect::Deny)];
    let mut effects = effects.into_iter();
    let found = effects.find(|(name, _)| name.eq_ignore_ascii_case(text));
    match found.ok_or(Malformed::Syntax)? {
        (name, effect) if name == text || kind == PolicyKind::Resource => Ok(effect),
        _ => Err(Malformed::Legacy),
    }
}
