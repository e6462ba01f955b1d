use async_nats::{Client, StatusCode, Subject, Subscriber};
use bytes::Bytes;
use futures::StreamExt;
use futures::future::join_all;
use serde_json::json;
use squorum_bench::{Error, Outcome, Receiver, Sender, Tag};
use tokio::time::{Instant, timeout_at};

use crate::servers::{TIMEOUT, WAIT, with_timeout};

pub(crate) struct Publisher {
    pub(super) client: Client,
    pub(super) server: usize,
    pub(super) subject: Subject,
    pub(super) size: usize,
}

impl Sender for Publisher {
    fn endpoint(&self) -> usize {
        self.server
    }

    /// Publishes each message separately and waits for all acknowledgements.
    async fn send(&mut self, tags: &[Tag]) -> Outcome {
        let bodies = tags.iter().map(|tag| tag.body(self.size).into());
        let publishes = bodies.map(|body| self.client.request(self.subject.clone(), body));
        for response in join_all(publishes).await {
            match response.map(|response| response.payload) {
                // An acknowledgement has the form `{"stream":…, "seq":…}`, and an error has the
                // form `{"error":…}`.
                Ok(payload) if payload.starts_with(b"{\"stream\"") => {}
                failure => {
                    let reason = format!("publish: {failure:?}");
                    return Outcome::Unknown { reason };
                }
            }
        }
        Outcome::Done
    }
}

pub(crate) struct Fetcher {
    client: Client,
    server: usize,
    /// The subscription on which all fetches receive messages. Reusing it avoids subscribing once
    /// per fetch.
    inbox: Subscriber,
    inbox_subject: Subject,
    subject: Subject,
    request: Bytes,
    batch: u64,
}

impl Fetcher {
    pub(super) async fn new(
        client: Client,
        server: usize,
        subject: Subject,
        batch: u64,
    ) -> Result<Self, Error> {
        let inbox_subject = Subject::from(client.new_inbox());
        // With both `no_wait` and `expires`, the server returns the available messages immediately
        // and waits only if there are none. This matches `WaitTimeSeconds` in SQS.
        let request = json!({"batch": batch, "no_wait": true, "expires": WAIT.as_nanos() as u64});
        Ok(Fetcher {
            inbox: with_timeout("subscribe", client.subscribe(inbox_subject.clone())).await?,
            request: request.to_string().into(),
            inbox_subject,
            subject,
            batch,
            client,
            server,
        })
    }
}

impl Receiver for Fetcher {
    /// The subject to which the acknowledgement is sent.
    type Handle = Subject;

    fn endpoint(&self) -> usize {
        self.server
    }

    async fn receive(&mut self, mut each: impl FnMut(Subject, &[u8])) -> Result<(), String> {
        let (subject, inbox) = (self.subject.clone(), self.inbox_subject.clone());
        let requested = self
            .client
            .publish_with_reply(subject, inbox, self.request.clone());
        requested.await.map_err(|error| format!("fetch: {error}"))?;
        let deadline = Instant::now() + TIMEOUT;
        for _ in 0..self.batch {
            let message = timeout_at(deadline, self.inbox.next()).await;
            let message = message.ok().flatten().ok_or("fetch: timed out")?;
            match (message.status, message.reply) {
                (None, Some(reply)) => each(reply, &message.payload),
                (Some(StatusCode::TIMEOUT | StatusCode::NOT_FOUND), _) => break,
                (status, _) => return Err(format!("fetch: {status:?} {:?}", message.description)),
            }
        }
        Ok(())
    }

    /// Acknowledges each message and waits for the server to confirm.
    async fn delete<'a>(&mut self, handles: impl ExactSizeIterator<Item = &'a Subject>) -> Outcome {
        let requests = handles.map(|reply| self.client.request(reply.clone(), "+ACK".into()));
        match join_all(requests).await.into_iter().find_map(Result::err) {
            None => Outcome::Done,
            Some(error) => Outcome::Unknown {
                reason: format!("acknowledge: {error}"),
            },
        }
    }
}
