use squorum_identities::Identities;
use squorum_topics::Topics;
use squorum_types::service::QueueService;

/// The queues, topics and identities that the services operate on.
pub trait Backend: QueueService + Topics + Identities {}

impl<S: QueueService + Topics + Identities> Backend for S {}
