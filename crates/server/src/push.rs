//! Starts the runner that calls functions and HTTP endpoints.

use std::sync::Arc;

use squorum_aws::may_deliver;
use squorum_identities::AccessState;
use squorum_node::Gateway;
use squorum_pipeline::Pipeline;
use squorum_push::{DeadLetterPolicy, Runner, RunnerOptions};
use squorum_types::service::ServiceError;

use crate::configuration::Configuration;
use crate::storage::StateStore;

type Host = Gateway<StateStore>;

pub(crate) fn runner(
    gateway: &Arc<Host>,
    pipeline: &Arc<Pipeline>,
    configuration: &Configuration,
) -> Runner<Host> {
    let options = RunnerOptions {
        http_requests_max: configuration.open_files.push_requests,
        may_dead_letter: dead_letter_policy(Arc::clone(gateway), Arc::clone(pipeline)),
        transport: None,
    };
    Runner::new(Arc::clone(gateway), options)
}

fn dead_letter_policy(gateway: Arc<Host>, pipeline: Arc<Pipeline>) -> DeadLetterPolicy {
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
