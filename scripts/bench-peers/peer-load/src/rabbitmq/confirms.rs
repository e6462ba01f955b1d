use amqprs::callbacks::ChannelCallback;
use amqprs::channel::Channel;
use amqprs::error::Error;
use amqprs::{Ack, BasicProperties, Cancel, CloseChannel, Nack, Return};
use async_trait::async_trait;
use tokio::sync::mpsc;

/// Forwards publisher confirms and publish errors from the server to the publisher.
pub(super) struct Confirms(pub(super) mpsc::Sender<Result<Ack, String>>);

impl Confirms {
    async fn pass_on(&self, confirm: Result<Ack, String>) {
        // Ignore the error if the publisher has already stopped.
        let _ = self.0.send(confirm).await;
    }
}

#[async_trait]
impl ChannelCallback for Confirms {
    async fn publish_ack(&mut self, _: &Channel, ack: Ack) {
        self.pass_on(Ok(ack)).await;
    }

    async fn publish_nack(&mut self, _: &Channel, _: Nack) {
        self.pass_on(Err("rejected by the server".to_owned())).await;
    }

    async fn publish_return(&mut self, _: &Channel, why: Return, _: BasicProperties, _: Vec<u8>) {
        self.pass_on(Err(why.to_string())).await;
    }

    async fn close(&mut self, _: &Channel, why: CloseChannel) -> Result<(), Error> {
        self.pass_on(Err(why.to_string())).await;
        Ok(())
    }

    async fn cancel(&mut self, _: &Channel, _: Cancel) -> Result<(), Error> {
        Ok(())
    }

    async fn flow(&mut self, _: &Channel, active: bool) -> Result<bool, Error> {
        Ok(active)
    }
}
