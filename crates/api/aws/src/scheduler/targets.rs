//! Authorizes each run as the role of its schedule, and builds the messages that the runner commits.

use std::collections::HashMap;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
use squorum_aws_protocol::{Fault, ResponseClass};
use squorum_identities::{Access, AccessState};
use squorum_pipeline::{AccessError, Backend, Background, Pipeline, Resource};
use squorum_policy::Principal;
use squorum_proto::schedule::{Failure, Schedule};
use squorum_schedules::{
    Payload, PreparedRun, Run, RunError, SERVICE_PRINCIPAL, ScheduleArn, Targets,
};
use squorum_types::service::{Authorized, QueueInfo, ServiceError};
use squorum_types::{AccountId, Caller, QueueArn};

use super::message::{self, Message, MessageError};
use super::role::{self, Role};
use crate::sns::{Publisher, ScheduledPublish, Sns, SnsError};
use crate::sqs::ApiError;

/// Maximum number of cached roles.
const CACHED_MAX: usize = 4_096;

pub(crate) struct RoleTargets {
    backend: Arc<dyn Backend>,
    pipeline: Arc<Pipeline>,
    sns: Arc<Sns>,
    cache: Mutex<Cache>,
}

/// The roles with their parsed policies, which are valid until any record changes.
#[derive(Default)]
struct Cache {
    revision: u64,
    roles: HashMap<(AccountId, String), Option<Arc<Role>>>,
}

/// A session of the role for one run.
struct Session<'a> {
    targets: &'a RoleTargets,
    run: &'a Run<'a>,
    background: Background<'a>,
    caller: Caller,
    /// This is `None` if policies are not enforced and the role was not needed or not found.
    role: Option<Arc<Role>>,
    /// Whether a denial ends the run, and is therefore audited.
    is_final: bool,
}

#[async_trait]
impl Targets for RoleTargets {
    async fn prepare(&self, run: &Run<'_>) -> Result<PreparedRun, RunError> {
        self.prepare_twice(run, None).await
    }

    async fn prepare_dead_letter(
        &self,
        run: &Run<'_>,
        failure: &Failure,
    ) -> Result<PreparedRun, RunError> {
        self.prepare_twice(run, Some(failure)).await
    }
}

/// Returns the reason that the pending run of a schedule is denied while authentication is enabled.
pub async fn schedule_denial(
    backend: Arc<dyn Backend>,
    pipeline: Arc<Pipeline>,
    arn: &ScheduleArn,
    schedule: &Schedule,
) -> Option<String> {
    let run = Run::pending(arn, schedule)?;
    let access = Access {
        state: AccessState::Closed,
        ..backend.access_now().ok()?
    };
    let targets = RoleTargets::new(backend, pipeline, Arc::default());
    let prepared = async {
        targets
            .assume_role(&run, access, false)?
            .prepare(None)
            .await
    };
    match prepared.await {
        Err(RunError::Permanent(it)) if it.code.starts_with("AccessDenied") => Some(it.message),
        _ => None,
    }
}

impl RoleTargets {
    pub(crate) fn new(backend: Arc<dyn Backend>, pipeline: Arc<Pipeline>, sns: Arc<Sns>) -> Self {
        RoleTargets {
            backend,
            pipeline,
            sns,
            cache: Mutex::default(),
        }
    }

    /// Prepares the message of a run, or its dead letter. The local replica may lack a queue, a role or
    /// a policy that has just been created, so only a replica that has caught up can fail a run.
    async fn prepare_twice(
        &self,
        run: &Run<'_>,
        failure: Option<&Failure>,
    ) -> Result<PreparedRun, RunError> {
        let prepare = |is_final| async move {
            let access = self.backend.access_now();
            let access = access.map_err(|it| access_error(it.into(), ""))?;
            self.assume_role(run, access, is_final)?
                .prepare(failure)
                .await
        };
        match prepare(false).await {
            Err(RunError::Permanent(_)) => self.backend.catch_up().await?,
            prepared => return prepared,
        }
        prepare(true).await
    }

    fn assume_role<'a>(
        &'a self,
        run: &'a Run<'a>,
        access: Access,
        is_final: bool,
    ) -> Result<Session<'a>, RunError> {
        let (group, arn) = (&run.arn.group, &run.target.role_arn);
        let mut session = Session {
            targets: self,
            run,
            background: Background {
                pipeline: &self.pipeline,
                backend: &*self.backend,
                access,
            },
            caller: Caller {
                principal: arn.clone(),
                sender_id: arn.clone(),
                request_id: run.execution_id.clone(),
                ..group.caller()
            },
            role: None,
            is_final,
        };
        if !session.background.has_policies() {
            return Ok(session);
        }
        let role = self.role(access.revision, &group.account, arn);
        let role = role.map_err(|it| access_error(it, ""))?;
        let resource = role::resource(group, arn, role.as_deref());
        let assumed = session.authorize_as(&role::service(group), role::ASSUME, resource);
        assumed.map_err(|error| match role {
            Some(_) => access_error(
                error,
                &format!("Allow the service {SERVICE_PRINCIPAL} in the role's trust policy."),
            ),
            None => access_error(
                error,
                "The role does not exist in the account of the schedule.",
            ),
        })?;
        if let Some(role) = &role {
            session.caller.principal = role.session.arn();
            session.caller.sender_id = role.session.unique_id();
        }
        session.role = role;
        Ok(session)
    }

    fn role(
        &self,
        revision: u64,
        account: &AccountId,
        arn: &str,
    ) -> Result<Option<Arc<Role>>, AccessError> {
        let mut cache = self.cache.lock();
        if cache.revision != revision || cache.roles.len() >= CACHED_MAX {
            (cache.revision, cache.roles) = (revision, HashMap::new());
        }
        let key = (account.clone(), arn.to_owned());
        if let Some(role) = cache.roles.get(&key) {
            return Ok(role.clone());
        }
        let role = Role::load(&*self.backend, account, arn)?.map(Arc::new);
        cache.roles.insert(key, role.clone());
        Ok(role)
    }
}

impl Session<'_> {
    async fn prepare(&self, failure: Option<&Failure>) -> Result<PreparedRun, RunError> {
        let (queue, entry) = match failure {
            Some(failure) => {
                let arn = QueueArn::parse(&self.run.target.dead_letter_arn);
                let queue = self
                    .queue(&arn.ok_or(ServiceError::QueueDoesNotExist)?)
                    .await?;
                let bytes_max = queue.attributes.maximum_message_bytes as usize;
                let entry = message::dead_letter(self.run, failure, bytes_max);
                (queue, entry.map_err(sqs_error)?)
            }
            None => match Message::of(self.run).map_err(message_error)? {
                Message::Send(arn, entry) => (self.queue(&arn).await?, entry),
                Message::Publish(publish) => return self.publish(publish).await,
            },
        };
        Ok(Payload::Send(self.caller.clone(), queue, entry).into())
    }

    /// Returns a queue to which the role may send.
    async fn queue(&self, arn: &QueueArn) -> Result<Authorized<Arc<QueueInfo>>, RunError> {
        let queue = match self.background.backend.recipient(arn).await {
            Err(ServiceError::QueueDoesNotExist) => {
                return Err(missing("QueueDoesNotExist", "queue", arn));
            }
            found => found?,
        };
        if let Some(role) = &self.role {
            let resource = self.background.queue(&queue);
            let sent =
                resource.and_then(|it| self.authorize_as(&role.session, "sqs:SendMessage", it));
            sent.map_err(|it| access_error(it, "Check the policies of the role and the queue."))?;
        }
        Ok(Authorized::new(queue))
    }

    async fn publish(&self, publish: ScheduledPublish) -> Result<PreparedRun, RunError> {
        let (backend, sns) = (self.targets.backend.clone(), self.targets.sns.clone());
        let publisher = Publisher {
            background: self.background,
            sns: &self.targets.sns,
            base_url: self.run.base_url,
            claimant: self.caller.claimant(),
        };
        let authorize = |topic: Resource<'_>| match &self.role {
            Some(role) => self.authorize_as(&role.session, "sns:Publish", topic),
            None => Ok(()),
        };
        let topic = publish.topic.clone();
        let prepared = Box::pin(publish.prepare(&publisher, authorize)).await;
        let (publish, outcome) = prepared.map_err(|error| match error {
            SnsError::NotFound(_) => missing("NotFound", "topic", &topic),
            SnsError::Access(error) => {
                access_error(error, "Check the policies of the role and the topic.")
            }
            error => sns_error(&error),
        })?;
        Ok(PreparedRun {
            payload: Payload::Publish(publish),
            on_commit: Some(Box::new(move || outcome.record(&sns, &*backend, &topic))),
        })
    }

    fn authorize_as(
        &self,
        principal: &Principal,
        permission: &str,
        resource: Resource<'_>,
    ) -> Result<(), AccessError> {
        let (access, group) = (
            role::internal_access(resource),
            self.run.arn.group.to_string(),
        );
        let authorized = self
            .background
            .authorize(principal, &group, permission, &access);
        if let (Err(AccessError::Denied(denial)), true) = (&authorized, self.is_final) {
            let source = (&self.caller, &*self.run.arn.to_string());
            self.background
                .audit_denial(principal, source, &access.resource, denial);
        }
        authorized
    }
}

fn missing(code: &str, kind: &str, arn: impl std::fmt::Display) -> RunError {
    let message =
        format!("The {kind} {arn} does not exist. Create it, or change the target for later runs.");
    RunError::permanent(code, message)
}

/// Converts a denial and adds `advice` to it. Any other error means that a policy could not be read.
fn access_error(error: AccessError, advice: &str) -> RunError {
    match error {
        AccessError::Denied(_) => {
            RunError::permanent(error.code(), format_args!("{error}. {advice}"))
        }
        _ => RunError::Postponed("the roles and policies cannot be read".to_owned()),
    }
}

fn message_error(error: MessageError) -> RunError {
    match error {
        MessageError::Unsupported(reason) => RunError::permanent("ValidationException", reason),
        MessageError::Sqs(error) => sqs_error(error),
        MessageError::Sns(error) => sns_error(&error),
    }
}

fn sqs_error(error: ApiError) -> RunError {
    RunError::permanent(error.fault().query_code, error)
}

fn sns_error(error: &SnsError) -> RunError {
    let Fault {
        class,
        query_code,
        message,
        ..
    } = error.fault();
    match error {
        SnsError::KeyDenied { .. } | SnsError::Quota(_) => {
            let code = query_code.to_owned();
            RunError::Temporary(Failure { code, message })
        }
        _ if class == ResponseClass::ClientError => RunError::permanent(query_code, message),
        _ => RunError::Postponed(message),
    }
}
