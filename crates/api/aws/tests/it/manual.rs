use std::net::SocketAddr;
use std::sync::Arc;

use squorum_audit::AuditLog;
use squorum_aws::{LIMITS, Server};
use squorum_pipeline::Pipeline;

use crate::fake::{CounterEntropy, Fake};

/// Runs a server with the in-memory backend, for manual testing with real clients:
/// `SQUORUM_LISTEN=127.0.0.1:9399 cargo nextest run -p squorum-aws --run-ignored only serve`.
#[tokio::test]
#[ignore = "runs until it is stopped"]
async fn serve() {
    let listen = std::env::var("SQUORUM_LISTEN").unwrap_or("127.0.0.1:9399".to_owned());
    let address: SocketAddr = listen.parse().unwrap();
    let fake = Arc::new(Fake::default());
    let (pipeline, entropy) = (
        Arc::new(Pipeline::new(Arc::default(), AuditLog::disabled())),
        Arc::new(CounterEntropy::default()),
    );
    let server = Server::bind(address, LIMITS, None, fake, pipeline, entropy)
        .await
        .unwrap();
    server.run(std::future::pending()).await;
}
