use squorum_identities::Identities;
use squorum_topics::Topics;
use squorum_types::service::{QueueService, Quotas};

/// The queues, topics and identities that the services operate on.
pub trait Backend: QueueService + Topics + Identities + Quotas {}

impl<S: QueueService + Topics + Identities + Quotas> Backend for S {}
