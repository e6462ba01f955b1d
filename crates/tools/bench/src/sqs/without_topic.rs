//! The backend for `--fan-out --without-topic`, in which each producer sends to every queue
//! directly.

use std::rc::Rc;

use squorum_load::{Client, Connection};

use super::queue;
use super::receiver::SqsReceiver;
use super::send_request::SendRequest;
use crate::backend::{Backend, Outcome, Sender};
use crate::error::Error;
use crate::tag::Tag;
use crate::workload::Workload;

pub(crate) struct WithoutTopic {
    client: Rc<Client>,
    queue_urls: Vec<String>,
}

impl Backend for WithoutTopic {
    type Sender = FanOutSender;
    type Receiver = SqsReceiver;

    async fn open(workload: &Workload, name: &str) -> Result<WithoutTopic, Error> {
        let client = workload.client();
        let connection = &mut Connection::new(client.clone(), 0);
        let mut queue_urls = Vec::new();
        for number in 0..workload.fan_out {
            queue_urls.push(queue::open(connection, workload, &format!("{name}-{number}")).await?);
        }
        Ok(WithoutTopic { client, queue_urls })
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<FanOutSender, Error> {
        let request = |url: &String| SendRequest::new(url, 1, workload.size, false);
        Ok(FanOutSender {
            connection: Connection::new(self.client.clone(), number),
            requests: self.queue_urls.iter().map(request).collect(),
        })
    }

    async fn receiver(&self, _: &Workload, _: u64) -> Result<SqsReceiver, Error> {
        Err(Error::Argument(
            "--fan-out can only be used in send mode".to_owned(),
        ))
    }

    async fn delete_queue(self) -> Result<(), Error> {
        let connection = &mut Connection::new(self.client, 0);
        for url in &self.queue_urls {
            queue::delete(connection, url).await?;
        }
        Ok(())
    }
}

pub(crate) struct FanOutSender {
    connection: Connection,
    requests: Vec<SendRequest>,
}

impl Sender for FanOutSender {
    fn endpoint(&self) -> usize {
        self.connection.endpoint()
    }

    async fn send(&mut self, tags: &[Tag]) -> Outcome {
        for request in &mut self.requests {
            let (action, body) = request.with_tags(tags);
            match Outcome::from_response(self.connection.call(action, body).await, "send") {
                Outcome::Done => {}
                failure => return failure,
            }
        }
        Outcome::Done
    }
}
