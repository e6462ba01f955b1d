use squorum_functions::PushService;
use squorum_identities::Identities;
use squorum_schedules::ScheduleStore;
use squorum_topics::Topics;
use squorum_types::service::{QueueService, Quotas};

/// The backend that provides queues, topics, functions, schedules, identities and quotas.
///
/// It is used as a trait object, so the pipeline and the SQS port do not depend on the node.
pub trait Backend:
    QueueService + Topics + PushService + ScheduleStore + Identities + Quotas
{
}

impl<S: QueueService + Topics + PushService + ScheduleStore + Identities + Quotas> Backend for S {}
