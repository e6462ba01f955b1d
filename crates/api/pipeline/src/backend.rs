use squorum_functions::PushService;
use squorum_identities::Identities;
use squorum_topics::Topics;
use squorum_types::service::{QueueService, Quotas};

/// The backend that provides queues, topics, functions, identities and quotas to the ports.
///
/// The ports use it as a trait object, so they do not depend on the node and are compiled only once.
pub trait Backend: QueueService + Topics + PushService + Identities + Quotas {}

impl<S: QueueService + Topics + PushService + Identities + Quotas> Backend for S {}
