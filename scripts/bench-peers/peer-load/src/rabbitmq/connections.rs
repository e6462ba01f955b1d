use amqprs::channel::{
    BasicAckArguments, BasicConsumeArguments, BasicPublishArguments, BasicQosArguments, Channel,
    ConfirmSelectArguments, ConsumerMessage,
};
use amqprs::connection::{Connection, OpenConnectionArguments};
use amqprs::{Ack, BasicProperties};
use squorum_bench::{Error, Outcome, Receiver, Sender, Tag, Workload};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::confirms::Confirms;
use crate::servers::{Servers, WAIT, with_timeout};

/// An AMQP connection with a single channel.
pub(super) struct Link {
    pub(super) channel: Channel,
    server: usize,
    _connection: Connection,
}

impl Link {
    pub(super) async fn open(servers: &Servers, number: u64) -> Result<Link, Error> {
        let (host, port) = servers.for_connection(number);
        // A new RabbitMQ server accepts this default user on local connections.
        let arguments = OpenConnectionArguments::new(host, *port, "guest", "guest");
        let connection = with_timeout("connect", Connection::open(&arguments)).await?;
        Ok(Link {
            channel: with_timeout("connect", connection.open_channel(None)).await?,
            server: servers.index(number),
            _connection: connection,
        })
    }
}

pub(crate) struct Publisher {
    link: Link,
    confirms: mpsc::Receiver<Result<Ack, String>>,
    arguments: BasicPublishArguments,
    size: usize,
    /// The delivery tag of the last publish. The server numbers the publishes on a channel starting
    /// at 1.
    published: u64,
}

impl Publisher {
    pub(super) async fn new(link: Link, queue: &str, workload: &Workload) -> Result<Self, Error> {
        let (sender, confirms) = mpsc::channel(workload.batch as usize);
        with_timeout("confirm", link.channel.register_callback(Confirms(sender))).await?;
        let select = ConfirmSelectArguments::default();
        with_timeout("confirm", link.channel.confirm_select(select)).await?;
        Ok(Publisher {
            link,
            confirms,
            arguments: BasicPublishArguments::new("", queue),
            size: workload.size,
            published: 0,
        })
    }

    async fn publish(&mut self, tags: &[Tag]) -> Result<(), String> {
        let mut unconfirmed = Vec::with_capacity(tags.len());
        for tag in tags {
            let properties = BasicProperties::default().with_persistence(true).finish();
            let (body, arguments) = (tag.body(self.size), self.arguments.clone());
            let publish = self.link.channel.basic_publish(properties, body, arguments);
            publish.await.map_err(|error| error.to_string())?;
            self.published += 1;
            unconfirmed.push(self.published);
        }
        while !unconfirmed.is_empty() {
            let ack = self
                .confirms
                .recv()
                .await
                .ok_or("the channel is closed")??;
            let first = if ack.mutiple() { 0 } else { ack.delivery_tag() };
            unconfirmed.retain(|number| !(first..=ack.delivery_tag()).contains(number));
        }
        Ok(())
    }
}

impl Sender for Publisher {
    fn endpoint(&self) -> usize {
        self.link.server
    }

    /// Publishes each message separately and waits for all confirms.
    async fn send(&mut self, tags: &[Tag]) -> Outcome {
        outcome(with_timeout("publish", self.publish(tags)).await)
    }
}

pub(crate) struct Consumer {
    link: Link,
    /// The messages that the server has pushed. At most one batch is unacknowledged at any time.
    deliveries: mpsc::UnboundedReceiver<ConsumerMessage>,
    batch: usize,
}

impl Consumer {
    pub(super) async fn new(link: Link, queue: &str, workload: &Workload) -> Result<Self, Error> {
        let prefetch = BasicQosArguments::new(0, workload.batch as u16, false);
        with_timeout("prefetch", link.channel.basic_qos(prefetch)).await?;
        let consume = BasicConsumeArguments::new(queue, "");
        let (_, deliveries) =
            with_timeout("consume", link.channel.basic_consume_rx(consume)).await?;
        Ok(Consumer {
            link,
            deliveries,
            batch: workload.batch as usize,
        })
    }
}

impl Receiver for Consumer {
    /// The delivery tag.
    type Handle = u64;

    fn endpoint(&self) -> usize {
        self.link.server
    }

    async fn receive(&mut self, mut each: impl FnMut(u64, &[u8])) -> Result<(), String> {
        let mut messages = Vec::new();
        if timeout(WAIT, self.deliveries.recv_many(&mut messages, self.batch)).await == Ok(0) {
            return Err("consume: the channel is closed".to_owned());
        }
        for message in messages {
            let whole = message.deliver.zip(message.content);
            let (deliver, body) = whole.ok_or("consume: a delivery is incomplete")?;
            each(deliver.delivery_tag(), &body);
        }
        Ok(())
    }

    /// Acknowledges all messages with one cumulative acknowledgement, which AMQP does not confirm.
    async fn delete<'a>(&mut self, handles: impl ExactSizeIterator<Item = &'a u64>) -> Outcome {
        let Some(last) = handles.last() else {
            return Outcome::Done;
        };
        let all = BasicAckArguments::new(*last, true);
        outcome(with_timeout("acknowledge", self.link.channel.basic_ack(all)).await)
    }
}

fn outcome(result: Result<(), Error>) -> Outcome {
    match result {
        Ok(()) => Outcome::Done,
        Err(error) => Outcome::Unknown {
            reason: error.to_string(),
        },
    }
}
