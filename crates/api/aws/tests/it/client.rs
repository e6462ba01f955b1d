//! A test server and a minimal raw HTTP client.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use squorum_audit::AuditLog;
use squorum_aws::{LIMITS, Server, ServerHandle};
use squorum_http::Limits;
use squorum_pipeline::Pipeline;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::fake::{CounterEntropy, Fake, LOCALHOST};

pub(crate) const QUEUE: &str = "http://localhost/000000000000/orders";
pub(crate) const FIFO: &str = "http://localhost/000000000000/orders.fifo";

/// Maximum time that a test waits for any single step.
pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) struct TestServer {
    pub(crate) fake: Arc<Fake>,
    pub(crate) handle: ServerHandle,
    pub(crate) shutdown: Option<oneshot::Sender<()>>,
    pub(crate) task: JoinHandle<()>,
}

impl TestServer {
    pub(crate) async fn start() -> TestServer {
        TestServer::start_with(LIMITS).await
    }

    pub(crate) async fn start_with(limits: Limits) -> TestServer {
        TestServer::serve(limits, Fake::default()).await
    }

    async fn serve(limits: Limits, fake: Fake) -> TestServer {
        let fake = Arc::new(fake);
        let (pipeline, entropy) = (
            Arc::new(Pipeline::new(Arc::default(), AuditLog::disabled())),
            Arc::new(CounterEntropy::default()),
        );
        let address = SocketAddr::from((LOCALHOST, 0));
        let server = Server::bind(address, limits, None, fake.clone(), pipeline, entropy)
            .await
            .unwrap();
        let handle = server.handle();
        let (shutdown, begun) = oneshot::channel();
        let task = tokio::spawn(server.run(async move {
            let _ = begun.await;
        }));
        TestServer {
            fake,
            handle,
            shutdown: Some(shutdown),
            task,
        }
    }

    pub(crate) async fn client(&self) -> Client {
        let stream = TcpStream::connect(self.handle.local_address())
            .await
            .unwrap();
        Client {
            stream,
            read: Vec::new(),
        }
    }

    /// Creates the queues `orders` and `orders.fifo`, and returns a connected client.
    pub(crate) async fn client_with_queues(&self) -> Client {
        let mut client = self.client().await;
        let created = client
            .call("CreateQueue", r#"{"QueueName":"orders"}"#)
            .await;
        assert_eq!(created.status, 200);
        let created = client
            .call(
                "CreateQueue",
                r#"{"QueueName":"orders.fifo","Attributes":{"FifoQueue":"true"}}"#,
            )
            .await;
        assert_eq!(created.status, 200);
        client
    }
}

pub(crate) struct Client {
    pub(crate) stream: TcpStream,
    read: Vec<u8>,
}

#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) body: Vec<u8>,
}

impl Reply {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let mut lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines
            .find(|(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value)
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

pub(crate) fn head(action: &str, more: &str, length: usize) -> String {
    format!(
        "POST / HTTP/1.1\r\nHost: localhost:9324\r\nContent-Type: application/x-amz-json-1.0\r\n\
         X-Amz-Target: AmazonSQS.{action}\r\n{more}Content-Length: {length}\r\n\r\n"
    )
}

impl Client {
    pub(crate) async fn call(&mut self, action: &str, body: impl AsRef<[u8]>) -> Reply {
        self.call_with(action, "", body).await
    }

    /// Sends a JSON request. `more` contains additional header lines, each terminated by CRLF.
    pub(crate) async fn call_with(
        &mut self,
        action: &str,
        more: &str,
        body: impl AsRef<[u8]>,
    ) -> Reply {
        let body = body.as_ref();
        let request = [head(action, more, body.len()).as_bytes(), body].concat();
        self.raw(&request).await
    }

    pub(crate) async fn raw(&mut self, request: &[u8]) -> Reply {
        self.stream.write_all(request).await.unwrap();
        let reply = self.reply().await.unwrap();
        if reply.header("connection") == Some("close") {
            let server = self.stream.peer_addr().unwrap();
            self.stream = TcpStream::connect(server).await.unwrap();
        }
        reply
    }

    /// Reads the next response. Returns `None` if the connection closes before the response is
    /// complete.
    pub(crate) async fn reply(&mut self) -> Option<Reply> {
        loop {
            if let Some(reply) = self.take_reply() {
                return Some(reply);
            }
            let read = self.stream.read_buf(&mut self.read);
            match tokio::time::timeout(TEST_TIMEOUT, read)
                .await
                .expect("timed out waiting for a response")
            {
                Ok(0) | Err(_) => return None,
                Ok(_) => {}
            }
        }
    }

    fn take_reply(&mut self) -> Option<Reply> {
        let head_end = self
            .read
            .windows(4)
            .position(|bytes| bytes == b"\r\n\r\n")?
            + 4;
        let head = String::from_utf8(self.read[..head_end].to_vec()).unwrap();
        let mut reply = Reply {
            status: head.split(' ').nth(1).unwrap().parse().unwrap(),
            head,
            body: Vec::new(),
        };
        let length: usize = reply
            .header("content-length")
            .map_or(0, |text| text.parse().unwrap());
        let whole = self.read.get(head_end..head_end + length)?;
        reply.body = whole.to_vec();
        self.read.drain(..head_end + length);
        Some(reply)
    }

    /// Returns `true` if the server closes the connection without sending any more data.
    pub(crate) async fn is_closed(&mut self) -> bool {
        let mut byte = [0; 1];
        let read = self.stream.read(&mut byte);
        matches!(
            tokio::time::timeout(TEST_TIMEOUT, read).await,
            Ok(Ok(0) | Err(_))
        )
    }
}

/// Waits until `condition` returns `true`, and panics on timeout.
pub(crate) async fn eventually(what: &str, condition: impl Fn() -> bool) {
    let until = tokio::time::Instant::now() + TEST_TIMEOUT;
    while !condition() {
        assert!(
            tokio::time::Instant::now() < until,
            "timed out waiting until {what}"
        );
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}
