//! Tests for authentication and authorization, including the order in which errors are reported.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use http::Request;
use serde_json::{Value, json};
use squorum_identities::{Identities, enable_authentication, new_root_key, prepare};
use squorum_sigv4::{Credentials, sign};
use squorum_types::AccountId;
use squorum_types::service::ServiceError;

use crate::client::{Client, QUEUE, Reply, TestServer, eventually};

/// The test clock's time, 2026-01-02T03:04:05Z.
const NOW_MS: u64 = 1_767_323_045_000;

struct AuthenticatedServer {
    running: TestServer,
    client: Client,
    root: Credentials,
}

impl AuthenticatedServer {
    /// Starts a server with authentication enabled and one queue owned by the root user.
    async fn start() -> AuthenticatedServer {
        let running = TestServer::start().await;
        let identities = &*running.fake;
        running.fake.identities.now.store(NOW_MS, Ordering::Relaxed);
        let mut keys = prepare(identities, Default::default()).await.unwrap();
        enable_authentication(identities).await.unwrap();
        let key = keys.remove(0);
        let root = Credentials {
            access_key_id: key.access_key_id,
            secret: key.secret,
            token: None,
        };
        let client = running.client().await;
        let mut server = AuthenticatedServer {
            running,
            client,
            root,
        };
        let created = server
            .signed("CreateQueue", &json!({"QueueName": "orders"}))
            .await;
        assert_eq!(created.status, 200, "{created:?}");
        server
    }

    async fn signed(&mut self, action: &str, body: &Value) -> Reply {
        let headers = signature(&self.root, action, body);
        self.client
            .call_with(action, &headers, body.to_string())
            .await
    }
}

fn signature(credentials: &Credentials, action: &str, body: &Value) -> String {
    let request = Request::post("/")
        .header("Host", "localhost:9324")
        .header("Content-Type", "application/x-amz-json-1.0")
        .header("X-Amz-Target", format!("AmazonSQS.{action}"));
    let (mut head, ()) = request.body(()).unwrap().into_parts();
    let body = body.to_string();
    sign(
        &mut head,
        body.as_bytes(),
        credentials,
        "us-east-1",
        "sqs",
        NOW_MS,
    );
    let value = |name: &str| head.headers[name].to_str().unwrap().to_owned();
    let (date, authorization) = (value("x-amz-date"), value("authorization"));
    format!("X-Amz-Date: {date}\r\nAuthorization: {authorization}\r\n")
}

fn rejection(reply: &Reply) -> (u16, String) {
    let code = reply.header("x-amzn-query-error").unwrap_or_default();
    (reply.status, code.split(';').next().unwrap().to_owned())
}

/// Checks that errors are reported in the same order as on AWS: an invalid signature first, then a
/// missing queue, then a missing permission, and finally an invalid parameter.
#[tokio::test]
async fn errors_are_reported_in_aws_order() {
    let mut server = AuthenticatedServer::start().await;
    let missing =
        json!({"QueueUrl": "http://localhost/000000000000/other", "MaxNumberOfMessages": 11});
    let bad = json!({"QueueUrl": QUEUE, "MaxNumberOfMessages": 11});

    let unknown = Credentials {
        access_key_id: "AKIDUNKNOWN".to_owned(),
        ..server.root.clone()
    };
    let headers = signature(&unknown, "ReceiveMessage", &missing);
    let reply = server
        .client
        .call_with("ReceiveMessage", &headers, missing.to_string())
        .await;
    assert_eq!(rejection(&reply), (403, "InvalidClientTokenId".to_owned()));

    let reply = server
        .client
        .call("ReceiveMessage", missing.to_string())
        .await;
    let code = "AWS.SimpleQueueService.NonExistentQueue".to_owned();
    assert_eq!(rejection(&reply), (400, code));

    let reply = server.client.call("ReceiveMessage", bad.to_string()).await;
    assert_eq!(rejection(&reply), (403, "AccessDenied".to_owned()));
    assert_eq!(
        reply.json()["Message"],
        "User: anonymous is not authorized to perform: sqs:receivemessage on resource: \
         arn:aws:sqs:us-east-1:000000000000:orders because no resource-based policy allows the \
         sqs:receivemessage action"
    );

    let reply = server.signed("ReceiveMessage", &bad).await;
    assert_eq!(rejection(&reply), (400, "InvalidParameterValue".to_owned()));
}

/// If the access key is deleted during a long poll, the poll fails and the message stays in the
/// queue.
#[tokio::test]
async fn long_polls_are_reauthorized() {
    let mut server = AuthenticatedServer::start().await;
    let poll = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 20});
    let headers = signature(&server.root, "ReceiveMessage", &poll);
    let mut waiting = server.running.client().await;
    let long_poll = tokio::spawn(async move {
        waiting
            .call_with("ReceiveMessage", &headers, poll.to_string())
            .await
    });
    let fake = Arc::clone(&server.running.fake);
    eventually("the long poll is waiting", || {
        fake.counts.parked.load(Ordering::SeqCst) == 1
    })
    .await;
    tokio::time::sleep(std::time::Duration::from_millis(150)).await;
    // The root user can only have two access keys at a time, so creating two new keys deletes the
    // key that signed the long poll.
    let account = AccountId::default();
    new_root_key(&*fake, account.clone()).await.unwrap();
    let latest = new_root_key(&*fake, account).await.unwrap();
    assert!(fake.credential(&server.root.access_key_id, None).is_err());
    server.root = Credentials {
        access_key_id: latest.access_key_id,
        secret: latest.secret,
        token: None,
    };
    let message = json!({"QueueUrl": QUEUE, "MessageBody": "x"});
    let sent = server.signed("SendMessage", &message).await;
    assert_eq!(sent.status, 200);
    assert_eq!(
        rejection(&long_poll.await.unwrap()),
        (403, "InvalidClientTokenId".to_owned())
    );
    assert_eq!(
        fake.counts.undone.load(Ordering::SeqCst),
        1,
        "the message should be returned to the queue"
    );
}

#[tokio::test]
async fn a_failure_to_read_tags_does_not_bypass_a_deny() {
    let mut server = AuthenticatedServer::start().await;
    let policy = json!({"Version": "2012-10-17", "Statement": [{
        "Effect": "Deny",
        "Principal": "*",
        "Action": "sqs:SendMessage",
        "Resource": "*",
        "Condition": {"StringEquals": {"aws:ResourceTag/state": "frozen"}},
    }]});
    let set = json!({"QueueUrl": QUEUE, "Attributes": {"Policy": policy.to_string()}});
    let tag = json!({"QueueUrl": QUEUE, "Tags": {"state": "frozen"}});
    let send = json!({"QueueUrl": QUEUE, "MessageBody": "a"});
    assert_eq!(server.signed("SetQueueAttributes", &set).await.status, 200);
    assert_eq!(server.signed("SendMessage", &send).await.status, 200);
    assert_eq!(server.signed("TagQueue", &tag).await.status, 200);
    assert_eq!(server.signed("SendMessage", &send).await.status, 403);

    let reason = "disk failure".to_owned();
    server.running.fake.state().tags_failure = Some(ServiceError::Internal { reason });
    assert_eq!(server.signed("SendMessage", &send).await.status, 500);
}
