//! Adapts admin routes to the request pipeline, which authenticates, authorizes and audits them.

use axum::body::Body;
use axum::extract::Query;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::AUTHORIZATION;
use http::request::Parts;
use http::{HeaderMap, StatusCode};
use serde_json::Value;
use squorum_admin_api::SERVICE;
use squorum_admin_api::session::SessionCaller;
use squorum_http::Connection;
use squorum_identities::AccessState;
use squorum_pipeline::Backend;
use squorum_pipeline::{
    AccessError, AccessRequest, Action, Authentication, Call, Operation, Port, Requirement,
    Resource, Served,
};
use squorum_proto::schedule::Group;
use squorum_records::TypedRecords;
use squorum_schedules::groups;
use squorum_types::service::Authorized;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, QueueArn, QueueName, Region};

use crate::reply::{Reply, RouteError};
use crate::router::Matched;
use crate::routes::{AuditedResponse, BACKUP, BACKUP_SECRETS, RouteHandler, Rule, Target};
use crate::state::AdminState;
use crate::topic_resource::TOPIC;
use crate::visible_queues::visible_queues;
use crate::visible_topics::{topic_or_cluster, visible_topics};

/// A request to the admin port, together with its matched route.
pub(crate) struct RouteCall<'a> {
    pub(crate) state: &'a AdminState,
    pub(crate) matched: Matched<'a>,
    pub(crate) head: &'a Parts,
    pub(crate) body: &'a Bytes,
    /// Whether the request was sent over plain HTTP even though this node requires TLS.
    pub(crate) lacks_tls: bool,
    /// The method and path, which the audit log uses as the event name.
    pub(crate) name: String,
}

/// The resource that a request refers to, along with the account and region in which the request is
/// authorized.
pub(crate) struct Loaded {
    target: Target,
    account: AccountId,
    region: Region,
}

impl RouteCall<'_> {
    /// Handles a request that arrives while the node is still starting. The request pipeline does
    /// not exist yet at that point, so access keys cannot be verified, and a node that requires
    /// authentication shows its status and metrics only to its owner.
    pub(crate) async fn respond_during_startup(&self, connection: &Connection) -> Reply {
        let (headers, settings) = (&self.head.headers, &self.state.authentication);
        let is_owner = self.state.owner.is_present_in(headers);
        match self.matched.route.rule {
            Rule::Public => self.handle(None, Authorized::new(Target::default())).await,
            _ if self.lacks_tls => Reply::rejection(AccessError::PlainHttp),
            _ if !is_owner
                && settings.required.is_none()
                && let Err(error) =
                    (settings.allowed_hosts).check(headers, connection.is_loopback_only()) =>
            {
                Reply::rejection(error)
            }
            Rule::Status(_) | Rule::Metrics(_) if is_owner || settings.required.is_none() => {
                self.handle(None, Authorized::new(Target::default())).await
            }
            _ => Reply::text(
                StatusCode::SERVICE_UNAVAILABLE,
                &self.state.startup_status(),
            ),
        }
    }

    /// Runs the route's handler. There is no `call` while the node is starting.
    async fn handle(&self, call: Option<&Call<'_>>, target: Authorized<Target>) -> Reply {
        let mut request =
            http::Request::from_parts(self.head.clone(), Body::from(self.body.clone()));
        request.extensions_mut().insert(target);
        request
            .extensions_mut()
            .insert(self.matched.allowed.clone());
        let response = match (&self.matched.route.handler, call) {
            (RouteHandler::Plain(handler), _) => Ok(handler(request, self.state.clone()).await),
            (RouteHandler::WithCall(handler), Some(call)) => {
                if let Some(running) = self.state.running() {
                    request.extensions_mut().insert(running.node);
                }
                handler(call, request).await
            }
            (RouteHandler::WithCall(_), None) => Err(AccessError::Unavailable),
        };
        match response {
            Ok(response) => Reply::collect(response).await,
            Err(error) => Reply::rejection(error),
        }
    }

    /// Returns the `region` parameter, or `None` if it is invalid.
    fn region(&self) -> Option<Region> {
        Region::parse(&self.parameter("region", Region::DEFAULT)?)
    }

    /// Returns the last value of a query parameter, or `None` if the query is malformed.
    fn parameter(&self, name: &str, default: &str) -> Option<String> {
        let Query(parameters) =
            Query::<Vec<(String, String)>>::try_from_uri(&self.head.uri).ok()?;
        let found = parameters.into_iter().rfind(|(it, _)| it == name);
        Some(found.map_or_else(|| default.to_owned(), |(_, value)| value))
    }

    /// Determines the account and the region of a request for schedules. If either is invalid, the
    /// handler reports the error after the caller has been authorized.
    async fn load_scope(&self, call: &Call<'_>, mut loaded: Loaded) -> Result<Loaded, RouteError> {
        // The groups and their tags are read from the local replica.
        call.backend.catch_up().await.map_err(RouteError::Service)?;
        let account = self.parameter("account", call.caller.account.as_str());
        let account = account.and_then(|it| AccountId::parse(&it));
        loaded.account = account.clone().unwrap_or(call.caller.account.clone());
        loaded.region = self.region().unwrap_or_default();
        loaded.target.scope = account.zip(self.region());
        Ok(loaded)
    }
}

impl Port for RouteCall<'_> {
    type Response = Reply;

    fn action(&self) -> Action<'_> {
        self.matched.route.action(&self.name)
    }

    async fn authentication(&self, gateway: &dyn Backend) -> Result<Authentication, AccessError> {
        let route = self.matched.route;
        let is_enabled = |access: squorum_identities::Access| access.state == AccessState::Closed;
        let is_checked = match route.rule {
            Rule::Public => false,
            _ if self.lacks_tls => return Err(AccessError::PlainHttp),
            _ if self.state.owner.is_present_in(&self.head.headers) => {
                return Ok(Authentication::Owner);
            }
            Rule::Owner => false,
            Rule::Session => {
                let is_open = gateway
                    .access_now()
                    .is_ok_and(|it| it.state == AccessState::Open);
                !is_open && self.head.headers.contains_key(AUTHORIZATION)
            }
            _ if self.state.authentication.required.is_some() => true,
            // Use the local replica to check whether authentication is disabled. If we waited for a
            // quorum here, the monitoring routes would stop working during an outage.
            _ if route.works_without_quorum()
                && gateway.access_now().is_ok_and(|it| !is_enabled(it)) =>
            {
                false
            }
            _ => !route.is_read_only || is_enabled(gateway.access().await?),
        };
        Ok(match (route.rule, basic_credentials(&self.head.headers)) {
            _ if !is_checked => Authentication::None,
            (Rule::Metrics(_), Some(pair)) => Authentication::Secret(Box::new(pair)),
            _ => Authentication::Signature(&[SERVICE]),
        })
    }

    async fn route(self, call: Call<'_>) -> Served<Reply> {
        call.run(self).await
    }

    fn reject(&self, error: AccessError) -> Reply {
        Reply::rejection(error)
    }
}

impl Operation for RouteCall<'_> {
    /// The pipeline has nothing to decode, because each handler parses its own parameters.
    type Input = ();
    type Target = Loaded;
    type Output = Reply;
    type Error = RouteError;
    type Response = Reply;

    fn action(&self) -> Action<'_> {
        Port::action(self)
    }

    fn decode(&mut self) -> Result<(), RouteError> {
        Ok(())
    }

    fn parameters(&self, (): &()) -> Option<Value> {
        (self.matched.route.audited_parameters)(&self.head.uri, self.body)
    }

    async fn load(&self, call: &Call<'_>, (): &()) -> Result<Loaded, RouteError> {
        let mut loaded = Loaded {
            target: self.matched.target.clone(),
            account: AccountId::default(),
            region: call.caller.region.clone(),
        };
        if self.matched.route.rule == Rule::Session {
            loaded.target.caller = call.requester().credential().map(|it| SessionCaller {
                arn: it.principal.arn(),
                account: it.account.to_string(),
            });
        }
        if let Rule::Schedules(_) | Rule::Schedule(_) = self.matched.route.rule {
            return self.load_scope(call, loaded).await;
        }
        if let Rule::Topics(_) = self.matched.route.rule {
            let account = AccountId::parse(&loaded.target.account);
            loaded.target.scope = account
                .or(Some(call.caller.account.clone()))
                .zip(self.region());
        }
        let rule @ (Rule::Queue(_) | Rule::Messages(_)) = self.matched.route.rule else {
            return Ok(loaded);
        };
        let account = AccountId::parse(&loaded.target.account);
        loaded.account = account.clone().unwrap_or_default();
        loaded.region = self.region().unwrap_or_default();
        let name = match rule {
            Rule::Messages(_) => QueueName::parse_stored(&loaded.target.name).ok(),
            _ => QueueName::parse(&loaded.target.name).ok(),
        };
        // If the account, region or name is invalid, skip the lookup. The handler will report the
        // error after the caller has been authorized.
        let (Some(account), Some(region), Some(name)) = (account, self.region(), name) else {
            return Ok(loaded);
        };
        let arn = QueueArn {
            region,
            account,
            name,
        };
        // The local replica answers without a quorum, but it cannot rule out that a queue exists.
        let found = match (rule, call.backend.recipient(&arn).await) {
            (Rule::Queue(_), Ok(queue)) => Ok(queue),
            _ => {
                let running = self.state.running().ok_or(AccessError::Unavailable)?;
                let gateway = running.node.gateway();
                (gateway.confirmed_queue(arn.account, arn.region, arn.name)).await
            }
        };
        loaded.target.queue = match found {
            Err(ServiceError::QueueDoesNotExist) => None,
            found => Some(found.map_err(RouteError::Service)?),
        };
        Ok(loaded)
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        (): &'a (),
        loaded: &'a Loaded,
    ) -> Result<AccessRequest<'a>, RouteError> {
        let Loaded {
            target,
            account,
            region,
        } = loaded;
        let cluster = || {
            let owner = AccountId::DEFAULT;
            let arn = format!("arn:aws:squorum:{}:{owner}:cluster", Region::DEFAULT);
            AccessRequest::from(Resource::new("Squorum::Cluster", arn, owner, region))
        };
        match self.matched.route.rule {
            Rule::Queue(_) | Rule::Messages(_) => {}
            Rule::Schedules(_) | Rule::Schedule(_) => return Ok(schedules(call, loaded).into()),
            Rule::Topics(permission) => {
                return topic_or_cluster(call, permission, target, cluster());
            }
            _ => return Ok(cluster()),
        }
        let mut access = AccessRequest::from(match &target.queue {
            Some(queue) => call.queue(queue)?,
            None => Resource::queue_name(account, region, &target.name),
        });
        access.requirement = Requirement::AllowedByIdentity;
        // No identity policy can allow access to another account's queue. A caller who may monitor the
        // whole cluster already sees that queue in lists, so it may also see the details.
        if let Rule::Queue(permission) = self.matched.route.rule
            && *account != call.caller.account
            && call.requester().is_enforced()
            && call.allows(permission, &cluster())?
        {
            access.requirement = Requirement::NotDenied;
        }
        // Peeking reveals the contents of messages, so reject the request if a policy explicitly
        // denies `sqs:ReceiveMessage` to the caller.
        if let Rule::Messages(_) = self.matched.route.rule {
            access
                .additional
                .push(("sqs:ReceiveMessage", Requirement::NotDenied));
        }
        let permissions = self.matched.route.sqs_permissions.iter();
        (access.additional).extend(permissions.map(|name| (*name, Requirement::Allowed)));
        Ok(access)
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        (): (),
        mut loaded: Authorized<Loaded>,
    ) -> Result<Reply, RouteError> {
        if let (Some(permission), Some(running)) = (
            self.matched.route.queue_list_permission(),
            self.state.running(),
        ) {
            let cluster = self.describe(call, &(), &loaded)?;
            let visible = visible_queues(call, &running.node.monitor, permission, cluster).await?;
            loaded = loaded.map(|mut loaded| {
                loaded.target.visible_queues = visible;
                loaded
            });
        }
        if let Rule::Topics(permission) = self.matched.route.rule
            && loaded.target.name.is_empty()
            && self.describe(call, &(), &loaded)?.resource.kind == TOPIC
        {
            let visible = visible_topics(call, permission).await?;
            loaded = loaded.map(|mut loaded| {
                loaded.target.visible_topics = Some(visible);
                loaded
            });
        }
        if self.matched.route.rule == Rule::Cluster(BACKUP)
            && call.requester().is_enforced()
            && !call.allows(BACKUP_SECRETS, &self.describe(call, &(), &loaded)?)?
        {
            loaded = loaded.map(|mut loaded| {
                loaded.target.hides_secrets = true;
                loaded
            });
        }
        Ok(self
            .handle(Some(call), loaded.map(|loaded| loaded.target))
            .await)
    }

    fn response_elements(&self, reply: &Reply) -> Option<Value> {
        match reply.response.extensions().get() {
            Some(AuditedResponse(summary)) => Some(summary.clone()),
            // The response to a peek contains messages.
            None if self.matched.route.is_read_only => None,
            None => serde_json::from_slice(reply.response.body()).ok(),
        }
    }

    fn encode(&self, _: &str, result: Result<Reply, RouteError>) -> Reply {
        result.unwrap_or_else(|error| match error {
            RouteError::Access(error) => Reply::rejection(error),
            RouteError::Service(error @ ServiceError::Internal { .. }) => {
                tracing::error!(%error, "could not look up the resource for an admin request");
                Reply::text(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
            }
            RouteError::Service(error) => {
                Reply::text(StatusCode::SERVICE_UNAVAILABLE, &error.to_string())
            }
        })
    }
}

/// Returns the schedule in the path with the tags of its group, or else all schedules of the account.
fn schedules<'a>(call: &'a Call<'_>, loaded: &'a Loaded) -> Resource<'a> {
    let (account, region) = (loaded.account.as_str(), &loaded.region);
    let resource = |arn| Resource::new("AWS::Scheduler::Schedule", arn, account, region);
    let Some(arn) = loaded.target.schedule() else {
        let partition = region.partition();
        return resource(format!(
            "arn:{partition}:scheduler:{region}:{account}:schedule/*/*"
        ));
    };
    let key = groups::key(&arn.group.to_string());
    let tags = move || {
        let group = call.backend.get::<Group>(&key)?;
        Ok(group.into_iter().flat_map(|it| it.value.tags).collect())
    };
    Resource {
        tags: Some(Box::new(tags)),
        ..resource(arn.to_string())
    }
}

fn basic_credentials(headers: &HeaderMap) -> Option<(String, String)> {
    let value = headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (scheme, encoded) = value.split_once(' ')?;
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let text = String::from_utf8(STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (id, secret) = text.split_once(':')?;
    Some((id.to_owned(), secret.to_owned()))
}
