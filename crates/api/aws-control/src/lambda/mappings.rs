//! The actions that create, update, delete and list mappings.
//!
//! A change is in effect on every node when its call returns. The response still shows the
//! transitional state that AWS would report, but the next read shows the final one.

use std::sync::Arc;

use serde_json::{Value, json};
use squorum_functions::{FunctionArn, FunctionSettings, MappingArn, records};
use squorum_identities::{Owner, OwnerRemovals};
use squorum_pipeline::{AccessError, Requirement, Resource};
use squorum_proto::push::Mapping;
use squorum_records::RecordKey;
use squorum_records::TypedRecords;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{Feature, MessageId, QueueArn};

use super::authorizer::{MappingAuthorizer, RECEIVE, consumption};
use super::error::{invalid, violation};
use super::operation::Context;
use super::{LambdaError, authorize_invoke, render, settings, tags};
use squorum_pipeline::Backend;

/// Maximum number of mappings in one account and region.
const MAPPINGS_MAX: usize = 10_000;
const PAGE_LENGTH: usize = 100;

pub(super) async fn create(context: &Context<'_>) -> Result<Value, LambdaError> {
    let (backend, caller) = (context.call.backend, &context.call.caller);
    let function = context.target.function.as_ref();
    let function = function.ok_or_else(|| violation("null", "functionName", "not be null"))?;
    let queue = context.body["EventSourceArn"]
        .as_str()
        .and_then(QueueArn::parse);
    let queue = queue.ok_or_else(|| invalid("Unrecognized event source."))?;
    let mut random = [0; 16];
    backend.entropy().fill(&mut random);
    let arn = own_arn(context, MessageId::from_random(random).to_string());
    let mut mapping = Mapping {
        uuid: arn.uuid.clone(),
        account: caller.account.to_string(),
        queue_arn: queue.to_string(),
        function_arn: function.to_string(),
        is_enabled: true,
        batch_size: settings::BATCH_SIZE_DEFAULT,
        modified_at_ms: backend.now().0,
        stops_with_owner: Feature::OwnerRemoval.is_enabled_at(backend.feature_level()),
        ..Mapping::default()
    };
    settings::apply(&mut mapping, context.body)?;
    tags::add(&mut mapping, &context.body["Tags"])?;
    context.check_canonical_function(&mapping)?;
    let function = authorized_function(context, function)?;
    let queue = authorized_queue(context, &queue).await?;
    settings::check(&mapping, &queue, function)?;
    set_owner(context, &mut mapping);
    set_queue(context, &mut mapping, &queue);
    if backend
        .scan(&own_prefix(context), None, MAPPINGS_MAX)?
        .len()
        == MAPPINGS_MAX
    {
        return Err(invalid(format_args!(
            "An account can have at most {MAPPINGS_MAX} event source mappings in each region."
        )));
    }
    let plan = || {
        check_unique(backend, &mapping)?;
        Ok::<_, LambdaError>((records::replace(&arn, None, Some(&mapping)), ()))
    };
    backend.update(plan).await?;
    let state = if mapping.is_enabled {
        "Creating"
    } else {
        "Disabled"
    };
    Ok(render::in_state(&mapping, state))
}

pub(super) async fn update(context: &Context<'_>) -> Result<Value, LambdaError> {
    let backend = context.call.backend;
    // Pausing a mapping must always be possible, even if its queue or its function is gone.
    let only_disables = *context.body == json!({"Enabled": false});
    let queue =
        QueueArn::parse(&context.mapping()?.1.value.queue_arn).ok_or(AccessError::Internal)?;
    let queue = match only_disables {
        true => None,
        false => Some(authorized_queue(context, &queue).await?),
    };
    let revision = backend.access().await?.revision;
    let plan = || {
        let (arn, old) = context.mapping()?;
        let mut new = old.value.clone();
        settings::apply(&mut new, context.body)?;
        if let Some(function) = &context.target.function {
            new.function_arn = function.to_string();
            context.authorize(&new)?;
        }
        if let Some(queue) = &queue {
            let function = FunctionArn::parse(&new.function_arn).ok_or(AccessError::Internal)?;
            context.check_canonical_function(&new)?;
            settings::check(&new, queue, authorized_function(context, &function)?)?;
            new.stops_with_owner = Feature::OwnerRemoval.is_enabled_at(backend.feature_level());
            // An administrator who tunes or resumes a mapping must not lend it their own permissions
            // unless it needs them.
            let (call, authorizer) = (context.call, MappingAuthorizer::default());
            let denial = || authorizer.denial(call.pipeline, backend, revision, &new, queue, false);
            if new.function_arn != old.value.function_arn || denial()?.is_some() {
                set_owner(context, &mut new);
            }
            set_queue(context, &mut new, queue);
        }
        check_unique(backend, &new)?;
        new.modified_at_ms = backend.now().0;
        let state = match (old.value.is_enabled, new.is_enabled) {
            (false, true) => "Enabling",
            (true, false) => "Disabling",
            _ => "Updating",
        };
        Ok((
            records::replace(arn, Some(&old), Some(&new)),
            render::in_state(&new, state),
        ))
    };
    backend.update(plan).await
}

pub(super) async fn delete(context: &Context<'_>) -> Result<Value, LambdaError> {
    let plan = || {
        let (arn, old) = context.mapping()?;
        Ok((
            records::replace(arn, Some(&old), None),
            render::in_state(&old.value, "Deleting"),
        ))
    };
    context.call.backend.update(plan).await
}

pub(super) fn get(context: &Context<'_>) -> Result<Value, LambdaError> {
    let mapping = context.mapping()?.1.value;
    settled(context, &mapping, &mut OwnerRemovals::default())
}

/// Formats a mapping that is not being changed. One that has lost its owner appears as disabled, so
/// that a tool whose definition enables it sends the update that takes it over.
fn settled(
    context: &Context<'_>,
    mapping: &Mapping,
    removals: &mut OwnerRemovals,
) -> Result<Value, LambdaError> {
    if !mapping.is_enabled {
        return Ok(render::in_state(mapping, "Disabled"));
    }
    let can_stop = mapping.stops_with_owner && context.call.requester().is_enforced();
    if can_stop && removals.is_removed(context.call.backend, mapping)? == Some(true) {
        let mut rendered = render::in_state(mapping, "Disabled");
        rendered["StateTransitionReason"] = "OWNER_REMOVED".into();
        return Ok(rendered);
    }
    Ok(render::in_state(mapping, "Enabled"))
}

pub(super) fn list(context: &Context<'_>) -> Result<Value, LambdaError> {
    let value = |name| context.route.query.values(name).next();
    let count = value("MaxItems").map(|text| {
        text.parse()
            .map_err(|_| violation(text, "maxItems", "be a number"))
    });
    let count = settings::in_range(count.transpose()?, "maxItems", 1..=10_000)?;
    let count = count.map_or(PAGE_LENGTH, |count| PAGE_LENGTH.min(count as usize));
    let function = context.target.function.as_ref().map(ToString::to_string);
    let is_listed = |mapping: &Mapping| {
        let is_of_function = |arn: &String| {
            let qualifier = mapping.function_arn.strip_prefix(arn);
            qualifier.is_some_and(|it| it.is_empty() || it.starts_with(':'))
        };
        function.as_ref().is_none_or(is_of_function)
    };
    let is_uuid = |text: &str| {
        text.len() == 36 && text.bytes().all(|it| it == b'-' || it.is_ascii_hexdigit())
    };
    if value("Marker").is_some_and(|marker| !is_uuid(marker)) {
        return Err(invalid("The marker is invalid."));
    }
    let key = |uuid: &str| records::mapping(&own_arn(context, uuid.to_owned()));
    let (mut found, mut after) = (Vec::new(), value("Marker").map(key));
    if let Some(queue) = value("EventSourceArn") {
        let is_after_marker = |it: &Mapping| value("Marker") < Some(it.uuid.as_str());
        found = of_queue(context, queue)?;
        found.retain(|it| is_listed(it) && is_after_marker(it));
    }
    while value("EventSourceArn").is_none() && found.len() <= count {
        let page = context.call.backend.list::<Mapping>(
            &own_prefix(context),
            after.as_ref(),
            PAGE_LENGTH,
        )?;
        let Some(last) = page.last() else { break };
        after = Some(key(&last.value.uuid));
        found.extend(
            page.into_iter()
                .map(|record| record.value)
                .filter(is_listed),
        );
    }
    let mut removals = OwnerRemovals::default();
    let mappings = found.iter().take(count);
    let mappings = mappings.map(|it| settled(context, it, &mut removals));
    let mappings: Vec<_> = mappings.collect::<Result<_, _>>()?;
    let mut response = json!({"EventSourceMappings": mappings});
    if found.len() > count {
        response["NextMarker"] = found[count - 1].uuid.as_str().into();
    }
    Ok(response)
}

/// Returns the caller's mappings from one queue, sorted by UUID, without reading any others.
fn of_queue(context: &Context<'_>, queue_arn: &str) -> Result<Vec<Mapping>, LambdaError> {
    let backend = context.call.backend;
    let prefix = records::pair(&Mapping {
        account: context.call.caller.account.to_string(),
        queue_arn: queue_arn.to_owned(),
        ..Mapping::default()
    });
    let mut found: Vec<Mapping> = Vec::new();
    for uuid in backend.list::<String>(&prefix, None, MAPPINGS_MAX)? {
        let key = records::mapping(&own_arn(context, uuid.value));
        found.extend(backend.get::<Mapping>(&key)?.map(|it| it.value));
    }
    found.sort_by(|left, right| left.uuid.cmp(&right.uuid));
    Ok(found)
}

fn own_arn(context: &Context<'_>, uuid: String) -> MappingArn {
    let caller = &context.call.caller;
    MappingArn {
        region: caller.region.clone(),
        account: caller.account.clone(),
        uuid,
    }
}

/// Returns the key prefix of the mappings in the caller's account and region.
fn own_prefix(context: &Context<'_>) -> RecordKey {
    records::mapping(&own_arn(context, String::new()))
}

/// Checks that the caller may invoke a function, and returns its settings.
fn authorized_function<'a>(
    context: &Context<'a>,
    function: &FunctionArn,
) -> Result<&'a FunctionSettings, LambdaError> {
    let call = context.call;
    if function.region != call.caller.region {
        return Err(invalid(format_args!(
            "Functions from '{}' are not reachable in this region ('{}')",
            function.region, call.caller.region
        )));
    }
    authorize_invoke(call, function)?;
    let found = call.backend.push_settings().function(function);
    Ok(found.ok_or_else(|| invalid("Function does not exist"))?.1)
}

/// Checks that the caller may consume a queue, and returns the queue. Without this check, a mapping
/// could read or empty a queue to which its creator has no access.
async fn authorized_queue(
    context: &Context<'_>,
    arn: &QueueArn,
) -> Result<Arc<QueueInfo>, LambdaError> {
    let call = context.call;
    if arn.region != call.caller.region {
        return Err(invalid(format_args!(
            "The queue is in the region {}, but the mapping would be in the region {}. They must be \
             in the same region.",
            arn.region, call.caller.region
        )));
    }
    let queue = match call.backend.recipient(arn).await {
        Err(ServiceError::QueueDoesNotExist) => None,
        found => Some(found?),
    };
    let resource = match &queue {
        Some(queue) => call.queue(queue)?,
        None => Resource::queue_name(&arn.account, &arn.region, arn.name.as_str()),
    };
    call.authorize(RECEIVE, &consumption(resource, Requirement::Allowed))?;
    queue.ok_or_else(|| {
        invalid(
            "Error occurred while ReceiveMessage. SQS Error Code: \
             AWS.SimpleQueueService.NonExistentQueue. SQS Error Message: The specified queue does \
             not exist.",
        )
    })
}

/// Makes the caller the owner of a mapping.
fn set_owner(context: &Context<'_>, mapping: &mut Mapping) {
    let call = context.call;
    mapping.principal.clone_from(&call.caller.principal);
    mapping.owner = call.requester().credential().map(|it| Owner::describe(it));
}

/// Records the queue for which a mapping has just been authorized.
fn set_queue(context: &Context<'_>, mapping: &mut Mapping, queue: &QueueInfo) {
    let call = context.call;
    mapping.queue_id = Some(queue.id.0);
    mapping.queue_policy_digest =
        match call.requester().is_enforced() && queue.account != call.caller.account {
            true => records::policy_digest(queue),
            false => 0,
        };
}

/// Checks that no other mapping connects the same queue and function.
fn check_unique(backend: &dyn Backend, mapping: &Mapping) -> Result<(), LambdaError> {
    let other = backend.get::<String>(&records::pair(mapping))?;
    let Some(uuid) = other
        .map(|it| it.value)
        .filter(|uuid| *uuid != mapping.uuid)
    else {
        return Ok(());
    };
    let function = mapping
        .function_arn
        .split_once(":function:")
        .unwrap_or_default()
        .1;
    Err(LambdaError::Conflict(format!(
        "An event source mapping with SQS arn (\" {} \") and function (\" {function} \") already \
         exists. Please update or delete the existing mapping with UUID {uuid}",
        mapping.queue_arn
    )))
}
