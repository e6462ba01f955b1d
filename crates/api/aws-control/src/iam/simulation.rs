//! The IAM policy simulator, which evaluates policies without performing any action.

use std::cell::Cell;
use std::sync::Arc;

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_identities::{role_principal, user_principal};
use squorum_policy::{
    AttachedPolicy, Budget, Identity, Policy, PolicyDecision, PolicyKind, Principal, Request,
    evaluate_within,
};
use squorum_proto::identity::{Entity, Role, User};
use squorum_types::AccountId;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::matched_statements::Sources;
use super::paging::Paging;
use super::simulated_keys::{ContextEntry, ContextIndex, SimulatedKeys};

/// Maximum combined size of the input policies and the resource policy of a simulation.
const POLICIES_BYTES_MAX: usize = 131_072;
/// Maximum amount of work to do for one page of results, measured in [`Budget`] steps. If this
/// limit is exceeded, we return a partial page.
const PAGE_STEPS_MAX: usize = Budget::STEPS_MAX / 2;
/// The number of [`Budget`] steps to charge for each byte of the resource names and context key
/// names in a result. This has the effect of limiting each page to about 750 kB of names.
const RESULT_BYTE_STEPS: usize = 16;
/// The number of bytes to count for each missing context key in a result, in addition to the length
/// of the key's name.
const MISSING_KEY_BYTES: usize = 32;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Simulation {
    policy_source_arn: Option<String>,
    #[serde(default)]
    policy_input_list: Vec<String>,
    #[serde(default)]
    permissions_boundary_policy_input_list: Vec<String>,
    action_names: Vec<String>,
    #[serde(default)]
    resource_arns: Vec<String>,
    resource_policy: Option<String>,
    resource_owner: Option<String>,
    caller_arn: Option<String>,
    #[serde(default)]
    context_entries: Vec<ContextEntry>,
    #[serde(flatten)]
    paging: Paging,
}

/// Evaluates each combination of action and resource until the requested page is full.
pub(super) fn run(context: &Context<'_>, mut request: Simulation) -> Result<Value, IamError> {
    request.check_size()?;
    let mut sources = Sources::default();
    let principal = principal(context, &request, &mut sources)?;
    let policy = match &request.resource_policy {
        Some(text) => Some(parse(text, PolicyKind::Resource)?),
        None => None,
    };
    if let Some(text) = &request.resource_policy {
        sources.add(None, text);
    }
    let trust = account_trust_policy(&principal.account)?;
    let boundary = boundary_only_principal(&principal);
    if request.resource_arns.is_empty() {
        request.resource_arns.push("*".to_owned());
    }
    let (actions, resources) = (&request.action_names, &request.resource_arns);
    let numbers = request.first_number()?..actions.len() * resources.len();
    let (index, steps) = (ContextIndex::new(&request.context_entries), Cell::new(0));
    // `Budget` does not count the work of matching the caller against the principals in the
    // resource policy, so we estimate that work from the policy's length.
    let principal_steps = request.resource_policy.as_ref().map_or(0, String::len) / 4;
    let results = numbers.map(|number| {
        let resource = &resources[number % resources.len()];
        let (keys, budget) = (SimulatedKeys::new(&index), Budget::default());
        let action = &actions[number / resources.len()];
        let trust = action
            .get(..4)
            .is_some_and(|it| it.eq_ignore_ascii_case("sts:"))
            .then_some(&trust);
        let evaluation = Request {
            principal: &principal,
            action,
            resource,
            resource_account: request.owner_of(resource).unwrap_or(&principal.account),
            resource_policy: policy.as_ref().or(trust),
            keys: &keys,
        };
        let mut rendered = render(&evaluation, &evaluate(&evaluation, &budget)?, &sources);
        if let Some(boundary) = &boundary {
            let evaluation = Request {
                principal: boundary,
                resource_account: &boundary.account,
                resource_policy: trust,
                ..evaluation
            };
            rendered["PermissionsBoundaryDecisionDetail"] =
                json!({"AllowedByPermissionsBoundary": evaluate(&evaluation, &budget)?.is_allowed()});
        }
        let missing = keys.missing();
        let cost = budget.spent() + principal_steps + result_steps(resource, &missing);
        steps.set(steps.get() + cost);
        rendered["MissingContextValues"] = missing.into();
        if resource != "*" {
            add_resource_results(&mut rendered);
        }
        Ok((format!("{number:09}"), rendered))
    });
    let is_full = || steps.get() > PAGE_STEPS_MAX;
    request
        .paging
        .page_until("EvaluationResults", results, is_full)
}

fn evaluate(request: &Request<'_>, budget: &Budget) -> Result<PolicyDecision, IamError> {
    let decision = evaluate_within(request, budget);
    decision
        .map_err(|error| IamError::InvalidInput(format!("The simulation failed because {error}.")))
}

fn result_steps(resource: &str, missing: &[String]) -> usize {
    let keys = missing.iter().map(|key| key.len() + MISSING_KEY_BYTES);
    (resource.len() + keys.sum::<usize>()) * RESULT_BYTE_STEPS
}

/// Builds a placeholder trust policy for simulations, which do not read the role's real trust
/// policy. The placeholder trusts every principal in the account, so the result of the simulation
/// depends only on the caller's identity policies.
fn account_trust_policy(account: &str) -> Result<Policy, IamError> {
    let principal = json!({"AWS": account});
    let statement = json!({"Effect": "Allow", "Action": "sts:*", "Principal": principal});
    parse(
        &json!({"Statement": statement}).to_string(),
        PolicyKind::Trust,
    )
}

/// Returns a copy of the principal whose only policy is its permissions boundary, or `None` if it
/// has no boundary.
fn boundary_only_principal(principal: &Principal) -> Option<Principal> {
    let boundary = principal.boundary.clone()?;
    Some(Principal {
        policies: vec![boundary],
        boundary: None,
        ..principal.clone()
    })
}

impl Simulation {
    fn check_size(&self) -> Result<(), IamError> {
        let texts = self.policy_input_list.iter().chain(&self.resource_policy);
        match texts.map(String::len).sum::<usize>() > POLICIES_BYTES_MAX {
            true => Err(IamError::InvalidInput(format!(
                "The policies of a simulation cannot be longer than {POLICIES_BYTES_MAX} bytes."
            ))),
            false => Ok(()),
        }
    }

    /// Returns the index of the first result on the requested page.
    ///
    /// Fails if the pagination marker is not in the format that we generate. If we accepted
    /// arbitrary markers, a client could force us to evaluate and then discard every result that
    /// sorts before its marker.
    fn first_number(&self) -> Result<usize, IamError> {
        let Some(marker) = &self.paging.marker else {
            return Ok(0);
        };
        let last = marker
            .parse::<u32>()
            .ok()
            .filter(|last| format!("{last:09}") == *marker);
        let last = last.ok_or_else(|| IamError::InvalidInput("Invalid Marker.".to_owned()))?;
        Ok(last as usize + 1)
    }

    fn owner_of<'a>(&'a self, resource: &'a str) -> Option<&'a str> {
        let account_in = |arn: &'a str| arn.split(':').nth(4).filter(|account| !account.is_empty());
        let owner = self.resource_owner.as_deref();
        account_in(resource).or_else(|| owner.map(|owner| account_in(owner).unwrap_or(owner)))
    }
}

/// Builds the principal to simulate, and adds the policies from the request to it.
fn principal(
    context: &Context<'_>,
    request: &Simulation,
    sources: &mut Sources,
) -> Result<Principal, IamError> {
    let mut principal = match &request.policy_source_arn {
        Some(arn) => existing(context, arn, sources)?,
        None => hypothetical_user(context.account(), request.caller_arn.as_deref())?,
    };
    for (index, text) in request.policy_input_list.iter().enumerate() {
        let name = format!("PolicyInputList.{}", index + 1);
        principal.policies.push(attached(name, text, sources)?);
    }
    match &request.permissions_boundary_policy_input_list[..] {
        [] => {}
        [text] => {
            let name = "PermissionsBoundaryPolicyInputList.1".to_owned();
            principal.boundary = Some(attached(name, text, sources)?);
        }
        _ => {
            let text = "Only one permissions boundary can be simulated.";
            return Err(IamError::InvalidInput(text.to_owned()));
        }
    }
    Ok(principal)
}

/// Loads the principal for an existing user or role in the caller's account, including its
/// policies.
fn existing(
    context: &Context<'_>,
    arn: &str,
    sources: &mut Sources,
) -> Result<Principal, IamError> {
    let name = arn.rsplit('/').next().unwrap_or_default();
    let invalid = || IamError::InvalidInput(format!("Invalid Entity Arn: {arn}"));
    let is_match = |own: String| (own == arn).then_some(()).ok_or_else(invalid);
    if arn.contains(":user/") {
        let (_, mut found) = context.find::<User>(name)?;
        let entity = found.value.entity();
        is_match(User::arn(entity))?;
        add_sources::<User>(context, entity, sources)?;
        return Ok(user_principal(context.identities, entity)?);
    }
    if arn.contains(":role/") {
        let (_, mut found) = context.find::<Role>(name)?;
        let entity = found.value.entity();
        is_match(Role::arn(entity))?;
        add_sources::<Role>(context, entity, sources)?;
        return Ok(role_principal(context.identities, entity, "simulation")?);
    }
    if arn.contains(":group/") {
        let text = "Squorum does not support IAM groups.";
        return Err(IamError::InvalidInput(text.to_owned()));
    }
    Err(invalid())
}

/// Adds the entity's policy documents to `sources`, and renames its inline policies to match the
/// names that AWS reports in simulations.
fn add_sources<H: EntityKind>(
    context: &Context<'_>,
    entity: &mut Entity,
    sources: &mut Sources,
) -> Result<(), IamError> {
    for policy in &mut entity.inline_policies {
        policy.name = format!("{}_{}_{}", H::NOUN, entity.name, policy.name);
        sources.add(Some(&policy.name), &policy.document);
    }
    let boundary = Some(&entity.permissions_boundary).filter(|arn| !arn.is_empty());
    for arn in entity.attached_policies.iter().chain(boundary) {
        let policy = context.policy(arn)?;
        let mut versions = policy.versions.iter();
        if let Some(version) = versions.find(|it| it.number == policy.default_version) {
            sources.add(Some(arn), &version.document);
        }
    }
    Ok(())
}

/// Builds a principal for a hypothetical user with no policies. The user does not have to exist.
fn hypothetical_user(account: &AccountId, arn: Option<&str>) -> Result<Principal, IamError> {
    let entity = Entity {
        account: account.to_string(),
        name: "simulated".to_owned(),
        path: "/".to_owned(),
        ..Entity::default()
    };
    let arn = arn.map_or_else(|| User::arn(&entity), str::to_owned);
    let parts: Vec<&str> = arn.splitn(6, ':').collect();
    let [_, _, "iam", "", account, user] = parts[..] else {
        return Err(IamError::InvalidInput(format!("Invalid Entity Arn: {arn}")));
    };
    let Some(user) = user.strip_prefix("user/") else {
        let text = format!("CallerArn must be the ARN of a user: {arn}");
        return Err(IamError::InvalidInput(text));
    };
    let name = user.rsplit('/').next().unwrap_or_default().to_owned();
    let account = account.to_owned();
    let id = String::new();
    Ok(Principal::without_policies(
        account,
        Identity::User { name, arn, id },
    ))
}

fn attached(name: String, text: &str, sources: &mut Sources) -> Result<AttachedPolicy, IamError> {
    sources.add(Some(&name), text);
    Ok(AttachedPolicy {
        name,
        is_managed: false,
        policy: Arc::new(parse(text, PolicyKind::Identity)?),
    })
}

fn parse(text: &str, kind: PolicyKind) -> Result<Policy, IamError> {
    let policy = Policy::parse(text, kind);
    policy.map_err(|error| IamError::InvalidInput(error.to_string()))
}

fn render(request: &Request<'_>, decision: &PolicyDecision, sources: &Sources) -> Value {
    let (decision, reason) = match decision {
        PolicyDecision::Allowed(reason) => ("allowed", reason.as_ref()),
        PolicyDecision::Denied(reason) => ("explicitDeny", Some(reason)),
        PolicyDecision::NotAllowed(_) => ("implicitDeny", None),
    };
    let matched = reason.map(|reason| sources.describe(reason));
    json!({
        "EvalActionName": request.action,
        "EvalResourceName": request.resource,
        "EvalDecision": decision,
        "MatchedStatements": matched.into_iter().collect::<Value>(),
    })
}

/// Adds the fields that AWS returns when the request specifies a resource.
fn add_resource_results(result: &mut Value) {
    result["EvalDecisionDetails"] = json!({});
    result["ResourceSpecificResults"] = json!([{
        "EvalResourceName": result["EvalResourceName"],
        "EvalResourceDecision": result["EvalDecision"],
        "MatchedStatements": result["MatchedStatements"],
        "MissingContextValues": result["MissingContextValues"],
        "PermissionsBoundaryDecisionDetail": result["PermissionsBoundaryDecisionDetail"],
    }]);
}
