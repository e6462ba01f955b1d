//! The SQS backend, which sends signed AWS JSON 1.0 requests over HTTP/1.1.

mod delete_request;
mod outcome;
mod queue;
mod receiver;
mod scan;
mod send_request;
mod topic;
mod without_topic;

use std::rc::Rc;

use squorum_load::{Client, Connection};

use self::receiver::SqsReceiver;
use self::send_request::SendRequest;
pub(crate) use self::topic::Topic;
pub(crate) use self::without_topic::WithoutTopic;
use crate::backend::{Backend, Outcome, Sender};
use crate::error::Error;
use crate::tag::Tag;
use crate::workload::Workload;

/// A queue behind an SQS endpoint.
#[derive(Debug)]
pub struct Sqs {
    client: Rc<Client>,
    url: String,
}

impl Backend for Sqs {
    type Sender = SqsSender;
    type Receiver = SqsReceiver;

    async fn open(workload: &Workload, queue: &str) -> Result<Sqs, Error> {
        let client = workload.client();
        let mut connection = Connection::new(client.clone(), 0);
        let url = queue::open(&mut connection, workload, queue).await?;
        Ok(Sqs { client, url })
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<SqsSender, Error> {
        Ok(SqsSender {
            connection: Connection::new(self.client.clone(), number),
            request: SendRequest::new(&self.url, workload.batch, workload.size, workload.is_fifo()),
        })
    }

    async fn receiver(&self, workload: &Workload, number: u64) -> Result<SqsReceiver, Error> {
        let connection = Connection::new(self.client.clone(), number);
        Ok(SqsReceiver::new(connection, &self.url, workload))
    }

    async fn delete_queue(self) -> Result<(), Error> {
        queue::delete(&mut Connection::new(self.client, 0), &self.url).await
    }
}

#[derive(Debug)]
pub struct SqsSender {
    connection: Connection,
    request: SendRequest,
}

impl Sender for SqsSender {
    fn endpoint(&self) -> usize {
        self.connection.endpoint()
    }

    async fn send(&mut self, tags: &[Tag]) -> Outcome {
        let (action, body) = self.request.with_tags(tags);
        Outcome::from_response(self.connection.call(action, body).await, "send")
    }
}
