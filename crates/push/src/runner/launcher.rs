//! Builds the task for a job from the job's records and the node's settings.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use squorum_functions::{
    EndpointUrl, EventFilter, Format, FunctionArn, PushHost, SERVICE_PRINCIPAL, Subject,
};
use squorum_outbound::Resolver;
use squorum_proto::push::{JobReport, Mapping};
use squorum_proto::topic::Subscription;
use squorum_records::{RecordError, TypedRecords};
use squorum_topics::{SubscriptionArn, delivery_queue, records};
use squorum_types::service::{Authorized, QueueInfo};
use squorum_types::{Caller, Claimant};
use tokio::sync::watch;

use super::RunnerOptions;
use super::jobs::{Job, JobKind};
use super::source::LocalSource;
use crate::client::Network;
use crate::dispatch::{FlowControl, resume};
use crate::function::RemoteFunction;
use crate::item_failures::Reading;
use crate::schedule::{self, GroupJob};
use crate::subscription::{CONCURRENCY_MAX, Endpoint, HttpDelivery, SubscriptionConsumer};
use crate::{
    Budget, DeadLetterPolicy, MappingConsumer, MappingOptions, Recorder, unknown_filter_key,
};

/// With the value `optional`, this tag lets the function return text that is not JSON. `squorum apply`
/// sets it if the file does not ask for Lambda's behavior.
const ITEM_FAILURES_TAG: &str = "squorum:item-failures";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The resources that jobs share.
pub(super) struct Launcher {
    host: Arc<dyn PushHost>,
    /// The configured functions. Each has its own memory, so that a slow one cannot stall the others.
    functions: BTreeMap<String, (RemoteFunction, Budget)>,
    http: (HttpDelivery, Budget),
    may_dead_letter: DeadLetterPolicy,
    pub(super) schedules: Arc<schedule::Shared>,
}

/// The reason that a job cannot run.
#[derive(Debug, thiserror::Error)]
pub(super) enum IdleReason {
    #[error("the queue does not exist")]
    NoQueue,
    #[error("the function is not defined; set --function on every node")]
    NoFunction,
    #[error("the URL is not allowed; set --push-allow on every node")]
    NotAllowed,
    #[error(
        "the mapping is not authorized ({0}); change the policy, or take the mapping over with \
         `squorum function resume`"
    )]
    Denied(String),
    #[error("the subscription has been deleted")]
    NoSubscription,
    #[error("the stored settings are invalid")]
    Invalid,
    /// The only reason that can end without a change to the job.
    #[error("cannot read the subscription: {0}")]
    Unreadable(#[from] RecordError),
}

type Task = BoxFuture<'static, ()>;

impl Launcher {
    pub(super) fn new(host: Arc<dyn PushHost>, options: RunnerOptions) -> Launcher {
        let budget = Budget::default();
        let functions = host
            .push_settings()
            .functions
            .iter()
            .map(|(name, settings)| {
                // Export the function's metrics before its first call.
                host.push_activity()
                    .metrics_of(Subject::Function(name.clone()));
                let function = RemoteFunction::new(settings.clone(), options.transport.clone());
                (name.clone(), (function, budget.with_own_memory()))
            });
        let functions = functions.collect();
        let node = Arc::downgrade(&host);
        let resolver: Resolver = Arc::new(move |name, port| {
            let node = node.upgrade();
            Box::pin(async move {
                match node {
                    Some(node) => (node.resolve_endpoint(&name, port).await)
                        .map_err(|error| error.to_string()),
                    None => Ok(Vec::new()),
                }
            })
        });
        let client = || Network::checked(resolver, CONNECT_TIMEOUT, CONCURRENCY_MAX as usize);
        let transport = options.transport.unwrap_or_else(|| Arc::new(client()));
        Launcher {
            schedules: Arc::new(schedule::Shared::new(Arc::clone(&host), options.targets)),
            host,
            functions,
            http: (
                HttpDelivery::new(transport, options.http_requests_max),
                budget,
            ),
            may_dead_letter: options.may_dead_letter,
        }
    }

    /// Registers a job in the node's statistics, and returns the task that runs it until `stop`.
    pub(super) fn launch(
        &self,
        id: &str,
        job: &Job,
        flow: FlowControl,
        stop: watch::Receiver<bool>,
    ) -> Result<Task, IdleReason> {
        let task = self.task(job, self.register(id, job, None), flow, stop);
        if let Err(reason) = &task {
            self.register(id, job, Some(reason));
        }
        task
    }

    fn register(&self, id: &str, job: &Job, idle_reason: Option<&IdleReason>) -> Recorder {
        let configured = job
            .function
            .as_ref()
            .and_then(|it| self.host.push_settings().function(it));
        let configured = configured.map(|(name, _)| name);
        let name = configured.or(job.function.as_ref().map(FunctionArn::qualified_name));
        let mut subjects = Vec::from_iter(configured.map(|it| Subject::Function(it.to_owned())));
        let mut description = JobReport {
            id: id.to_owned(),
            queue: job.queue.as_ref().map_or(0, |queue| queue.id.0),
            function: name.unwrap_or_default().to_owned(),
            idle_reason: idle_reason.map(ToString::to_string).unwrap_or_default(),
            counted_since_ms: self.host.now().0,
            first_term: job.term,
            ..JobReport::default()
        };
        let label = match &job.kind {
            JobKind::Mapping(mapping) => {
                description.queue_arn.clone_from(&mapping.queue_arn);
                description.is_paused = !mapping.is_enabled;
                format!("{} -> {}", mapping.queue_arn, description.function)
            }
            JobKind::Subscription(arn) => {
                subjects.push(Subject::Topic(arn.topic.to_string()));
                id.to_owned()
            }
            JobKind::Schedules(_) => id.to_owned(),
        };
        let activity = self.host.push_activity().register(description, subjects);
        let host = Arc::clone(&self.host);
        Recorder::new(label, activity, move || host.now())
    }

    fn task(
        &self,
        job: &Job,
        recorder: Recorder,
        flow: FlowControl,
        stop: watch::Receiver<bool>,
    ) -> Result<Task, IdleReason> {
        if matches!(&job.kind, JobKind::Mapping(mapping) if !mapping.is_enabled) {
            return Ok(async {}.boxed());
        }
        let queue = job.queue.as_ref().ok_or(IdleReason::NoQueue)?;
        if let Some(denial) = &job.denial {
            return Err(IdleReason::Denied(denial.clone()));
        }
        let source = |caller| LocalSource {
            host: Arc::clone(&self.host),
            caller,
            queue: Authorized::new(Arc::clone(queue)),
            record: job.record.clone(),
        };
        match &job.kind {
            JobKind::Mapping(mapping) => {
                let owner = Claimant::principal(&mapping.account, &mapping.principal);
                let (function, budget) = self.function(job, owner)?;
                let options = mapping_options(mapping, queue, &function)?;
                if let Some(key) = unknown_filter_key(&mapping.filter_patterns) {
                    recorder.warn_of_mistake(&format!(
                        "a filter tests the key {key:?}, which no record has; messages that match \
                         no filter are deleted"
                    ));
                }
                let consumer = MappingConsumer::new(function, options, budget, recorder);
                let caller = Caller::service(
                    SERVICE_PRINCIPAL,
                    queue.account.clone(),
                    queue.region.clone(),
                );
                Ok(resume(source(caller), consumer, flow, stop).boxed())
            }
            JobKind::Subscription(arn) => {
                let (endpoint, budget) = self.endpoint(job, arn)?;
                let (host, policy) = (Arc::clone(&self.host), Arc::clone(&self.may_dead_letter));
                let consumer = SubscriptionConsumer::new(
                    host,
                    arn.clone(),
                    endpoint,
                    policy,
                    budget,
                    recorder,
                );
                Ok(resume(
                    source(delivery_queue::caller(&arn.topic)),
                    consumer,
                    flow,
                    stop,
                )
                .boxed())
            }
            JobKind::Schedules(arn) => {
                let job = GroupJob {
                    shared: Arc::clone(&self.schedules),
                    arn: arn.clone(),
                    queue: Arc::clone(queue),
                    recorder,
                };
                Ok(job.run(stop).boxed())
            }
        }
    }

    fn function(&self, job: &Job, owner: Claimant) -> Result<(RemoteFunction, Budget), IdleReason> {
        let configured = job
            .function
            .as_ref()
            .and_then(|it| self.host.push_settings().function(it));
        let function = configured.and_then(|(name, _)| self.functions.get(name));
        let (function, budget) = function.ok_or(IdleReason::NoFunction)?;
        Ok((function.charged_to(owner), budget.charged_to(owner)))
    }

    fn endpoint(&self, job: &Job, arn: &SubscriptionArn) -> Result<(Endpoint, Budget), IdleReason> {
        let subscription = self
            .host
            .get::<Subscription>(&records::subscription(&arn.to_string()))?;
        let subscription = subscription.ok_or(IdleReason::NoSubscription)?.value;
        let owner = Claimant::principal(&subscription.owner, &subscription.principal);
        if job.function.is_some() {
            let (function, budget) = self.function(job, owner)?;
            return Ok((Endpoint::Function(function), budget));
        }
        let url = records::endpoint_of(&*self.host, &subscription)?;
        let url = EndpointUrl::parse(&url).map_err(|_| IdleReason::Invalid)?;
        let (delivery, budget) = (self.http.0.clone(), self.http.1.charged_to(owner));
        match self.host.push_settings().allows(&url) {
            true => Ok((Endpoint::Url(url, delivery), budget)),
            false => Err(IdleReason::NotAllowed),
        }
    }
}

fn mapping_options(
    mapping: &Mapping,
    queue: &QueueInfo,
    function: &RemoteFunction,
) -> Result<MappingOptions, IdleReason> {
    let settings = function.settings();
    let seconds = |seconds: u32| Duration::from_secs(seconds.into());
    Ok(MappingOptions {
        queue: queue.arn(),
        visibility_timeout: seconds(queue.attributes.visibility_timeout_seconds),
        batch_size: mapping.batch_size as usize,
        window: seconds(mapping.window_seconds),
        filter: EventFilter::parse(&mapping.filter_patterns).map_err(|_| IdleReason::Invalid)?,
        item_failures: match mapping.tags.get(ITEM_FAILURES_TAG).map(String::as_str) {
            _ if !mapping.reports_item_failures => Reading::Never,
            Some("optional") => Reading::IfMentioned,
            _ => Reading::Always,
        },
        concurrency_max: match mapping.concurrency_max {
            0 => settings.concurrency,
            limit => limit.min(settings.concurrency),
        },
        function_timeout: settings.timeout,
        is_sqsd: settings.format == Format::Sqsd,
    })
}
