//! The RabbitMQ backend, which uses a quorum queue with a replica on every server.

mod confirms;
mod connections;

use amqprs::channel::{QueueDeclareArguments, QueueDeleteArguments};
use squorum_bench::{Backend, Error, Workload};

use self::connections::{Consumer, Link, Publisher};
use crate::servers::{Servers, with_timeout};

pub(crate) struct RabbitMq {
    servers: Servers,
    queue: String,
}

impl Backend for RabbitMq {
    type Sender = Publisher;
    type Receiver = Consumer;

    async fn open(_: &Workload, queue: &str) -> Result<RabbitMq, Error> {
        let servers = Servers::from_environment()?;
        let link = Link::open(&servers, 0).await?;
        let mut declare = QueueDeclareArguments::durable_client_named(queue);
        let mut arguments = amqprs::FieldTable::new();
        let name = "x-queue-type".try_into().expect("the name is short");
        arguments.insert(name, "quorum".into());
        declare.arguments(arguments);
        with_timeout("declare", link.channel.queue_declare(declare)).await?;
        let queue = queue.to_owned();
        Ok(RabbitMq { servers, queue })
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<Publisher, Error> {
        let link = Link::open(&self.servers, number).await?;
        Publisher::new(link, &self.queue, workload).await
    }

    async fn receiver(&self, workload: &Workload, number: u64) -> Result<Consumer, Error> {
        let link = Link::open(&self.servers, number).await?;
        Consumer::new(link, &self.queue, workload).await
    }

    async fn delete_queue(self) -> Result<(), Error> {
        let link = Link::open(&self.servers, 0).await?;
        let delete = QueueDeleteArguments::new(&self.queue);
        with_timeout("delete", link.channel.queue_delete(delete))
            .await
            .map(drop)
    }
}
