use super::PolicyKind;
use super::action::ActionPattern;
use super::applies_to::AppliesTo;
use super::pattern_list::PatternList;
use super::resource::ResourcePattern;
use crate::condition::{Condition, Effect};
use crate::context::Context;
use crate::error::Malformed;
use crate::json::Json;

const ELEMENTS: [&str; 9] = [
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
    pub(crate) applies_to: AppliesTo,
    pub(super) actions: PatternList<ActionPattern>,
    /// The resource patterns, or `None` if the statement applies to the resource that the policy is
    /// attached to.
    resources: Option<PatternList<ResourcePattern>>,
    pub(super) conditions: Vec<Condition>,
}

impl Statement {
    pub(super) fn parse(
        json: &Json,
        kind: PolicyKind,
        has_variables: bool,
    ) -> Result<Statement, Malformed> {
        let fields = json.fields()?.only(&ELEMENTS)?;
        let missing = || Malformed::syntax("Effect is missing");
        let effect = parse_effect(fields.get("Effect").ok_or_else(missing)?, kind)?;
        let actions = PatternList::parse(fields, "Action", "NotAction")?;
        let resources = PatternList::parse(fields, "Resource", "NotResource")?;
        let conditions = match fields.get("Condition") {
            Some(conditions) => Condition::parse_all(conditions, has_variables)?,
            None => Vec::new(),
        };
        let actions = actions.filter(|actions| !actions.patterns.is_empty());
        let actions = actions.ok_or(Malformed::NoAction)?;
        let applies_to = AppliesTo::parse(fields, kind)?;
        Ok(Statement {
            sid: parse_sid(json)?.map(str::to_owned),
            index: 0,
            effect,
            applies_to,
            actions: actions.parse_each(|text| ActionPattern::parse(text, kind))?,
            resources: parse_resources(resources, kind, has_variables)?,
            conditions,
        })
    }

    /// Returns a statement that denies all actions to everyone except the root user of the account
    /// that owns the resource.
    pub(super) fn deny_all_except_root() -> Statement {
        let all_actions = PatternList {
            is_negated: true,
            patterns: Vec::new(),
        };
        Statement {
            effect: Effect::Deny,
            actions: all_actions,
            ..Statement::no_op()
        }
    }

    /// Returns a statement that has no effect. This is used as a placeholder for an invalid
    /// statement, so that the statements after it keep their indexes.
    pub(super) fn no_op() -> Statement {
        Statement {
            sid: None,
            index: 0,
            effect: Effect::Allow,
            applies_to: AppliesTo::EveryoneExceptRoot,
            actions: PatternList {
                is_negated: false,
                patterns: Vec::new(),
            },
            resources: None,
            conditions: Vec::new(),
        }
    }

    /// Returns `true` if the statement's actions, resources and conditions match the request. The
    /// principal is checked separately.
    pub(crate) fn matches(&self, context: &Context<'_>) -> bool {
        let resources = self.resources.as_ref();
        self.matches_action(context)
            && resources
                .is_none_or(|resources| resources.matches_with(|pattern| pattern.matches(context)))
            && self
                .conditions
                .iter()
                .all(|condition| condition.holds(context, self.effect))
    }

    pub(crate) fn matches_action(&self, context: &Context<'_>) -> bool {
        self.actions.matches_with(|action| action.matches(context))
    }
}

fn parse_resources(
    resources: Option<PatternList<&str>>,
    kind: PolicyKind,
    has_variables: bool,
) -> Result<Option<PatternList<ResourcePattern>>, Malformed> {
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
    let sid = json.fields()?.get("Sid");
    sid.map(Json::text).transpose()
}

/// Parses the `Effect` element. For backward compatibility, the value is case-insensitive in
/// resource-based policies.
fn parse_effect(json: &Json, kind: PolicyKind) -> Result<Effect, Malformed> {
    let text = json.text()?;
    let effects = [("Allow", Effect::Allow), ("Deny", Effect::Deny)];
    let mut effects = effects.into_iter();
    let found = effects.find(|(name, _)| name.eq_ignore_ascii_case(text));
    let cause = || format!("Effect must be Allow or Deny, but is {text:?}");
    match found.ok_or_else(|| Malformed::Syntax(cause()))? {
        (name, effect) if name == text || kind == PolicyKind::Resource => Ok(effect),
        _ => Err(Malformed::Legacy(cause())),
    }
}
