use squorum_identities::Identities;
use squorum_topics::Topics;
use squorum_types::service::{QueueService, Quotas};

/// The backend that provides queues, topics, identities and quotas to the AWS services.
pub trait Backend: QueueService + Topics + Identities + Quotas {}

impl<S: QueueService + Topics + Identities + Quotas> Backend for S {}
