use squorum_identities::Identities;
use squorum_topics::Topics;
use squorum_types::service::QueueService;

/// What the front end stands before: queues, topics, and those who may use them.
pub trait Backend: QueueService + Topics + Identities {}

impl<S: QueueService + Topics + Identities> Backend for S {}
