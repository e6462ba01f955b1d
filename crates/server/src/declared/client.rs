//! Connects the AWS client to this node's own APIs.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use squorum_admin::Running;
use squorum_audit::AuditLog;
use squorum_aws::InternalClient;
use squorum_client::aws::{CallError, Client, Service, Transport};
use squorum_client::transport::TIMEOUT;
use squorum_pipeline::Pipeline;
use squorum_types::Region;

use super::ResourcesFile;

const WRITE_RETRY_TIME: Duration = Duration::from_secs(10);

pub(super) struct Clients {
    /// Makes the periodic comparisons, which would flood the audit log if they were recorded.
    pub(super) reader: Client,
    pub(super) writer: Client,
}

impl Clients {
    pub(super) fn new(running: &Running, file: &ResourcesFile, base_url: &str) -> Clients {
        let gateway = running.node.gateway();
        let client = |pipeline, retry_for| {
            let client = InternalClient {
                service: gateway.clone(),
                pipeline,
                account: file.account.clone(),
                region: file.region.clone(),
                base_url: base_url.to_owned(),
            };
            Client::with_transport(Arc::new(Internal(client)), retry_for)
        };
        let unaudited = Pipeline::new(Arc::clone(&running.node.denials), AuditLog::disabled());
        Clients {
            reader: client(Arc::new(unaudited), Duration::ZERO),
            writer: client(Arc::clone(&running.pipeline), WRITE_RETRY_TIME),
        }
    }
}

#[derive(Debug)]
struct Internal(InternalClient);

impl Transport for Internal {
    fn region(&self) -> &Region {
        &self.0.region
    }

    fn send(
        &self,
        _: Service,
        request: Request<Bytes>,
        wait: Duration,
    ) -> BoxFuture<'_, Result<Response<Bytes>, CallError>> {
        Box::pin(async move {
            // A request that needs no I/O would otherwise keep the thread from serving clients.
            tokio::task::yield_now().await;
            let limit = wait + TIMEOUT;
            let response = tokio::time::timeout(limit, self.0.respond(request)).await;
            response.map_err(|_| CallError::TimedOut(limit))
        })
    }
}
