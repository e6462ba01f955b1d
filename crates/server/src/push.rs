//! Starts the runner that calls functions and HTTP endpoints, and runs schedules.

use std::sync::Arc;

use squorum_aws::{MappingAuthorizer, Server, may_deliver};
use squorum_identities::{AccessState, Identities};
use squorum_node::Gateway;
use squorum_pipeline::{AccessError, Pipeline};
use squorum_push::{DeadLetterPolicy, MappingPolicy, Runner, RunnerOptions};
use squorum_types::service::ServiceError;

use crate::configuration::Configuration;

pub(crate) fn runner(
    gateway: &Arc<Gateway>,
    pipeline: &Arc<Pipeline>,
    server: &Server,
    configuration: &Configuration,
) -> Runner {
    let options = RunnerOptions {
        http_requests_max: configuration.open_files.push_requests,
        may_dead_letter: dead_letter_policy(Arc::clone(gateway), Arc::clone(pipeline)),
        mapping_denial: mapping_policy(Arc::clone(gateway), Arc::clone(pipeline)),
        targets: server.schedule_targets(),
        transport: None,
    };
    Runner::new(gateway.clone(), options)
}

fn dead_letter_policy(gateway: Arc<Gateway>, pipeline: Arc<Pipeline>) -> DeadLetterPolicy {
    const UNAVAILABLE: ServiceError = ServiceError::Unavailable {
        reason: "the queue's policy cannot be evaluated",
    };
    Arc::new(move |topic, queue| {
        let access = gateway.access_now().map_err(|_| UNAVAILABLE)?;
        if access.state != AccessState::Closed {
            return Ok(true);
        }
        may_deliver(&pipeline, &*gateway, access.revision, topic, queue).map_err(|_| UNAVAILABLE)
    })
}

fn mapping_policy(gateway: Arc<Gateway>, pipeline: Arc<Pipeline>) -> MappingPolicy {
    let authorizer = MappingAuthorizer::default();
    Arc::new(move |mapping, queue, is_granted| {
        let access = gateway.access_now().map_err(AccessError::from);
        let denial = access.and_then(|it| match it.state {
            AccessState::Closed => authorizer.denial(
                &pipeline,
                &*gateway,
                it.revision,
                mapping,
                queue,
                is_granted,
            ),
            AccessState::Open | AccessState::Prepared => Ok(None),
        });
        denial.unwrap_or_else(|_| Some("the policies cannot be read".to_owned()))
    })
}
