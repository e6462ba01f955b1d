use amqprs::callbacks::ChannelCallback;
use amqprs::channel::Channel;
use amqprs::error::Error;
use amqprs::{Ack, BasicProperties, Cancel, CloseChannel, Nack, Return};
use async_trait::async_trait;
use tokio::sync::mpsc;

/// Forwards publisher confirms and publish errors from the server to the publisher.
pub(super) struct Confirms(pub(super) mpsc::Sender<Result<Ack, String>>);

impl Confirms {
    async fn forward(&self, confirm: Result<Ack, String>) {
        // Ignore the error if the publisher has already stopped.
        let _ = self.0.send(confirm).await;
    }
}

#[async_trait]
impl ChannelCallback for Confirms {
    async fn publish_ack(&mut self, _: &Channel, ack: Ack) {
        self.forward(Ok(ack)).await;
    }

    async fn publish_nack(&mut self, _: &Channel, _: Nack) {
        self.forward(Err("rejected by the server".to_owned())).await;
    }

    async fn publish_return(
        &mut self,
        _: &Channel,
        reason: Return,
        _: BasicProperties,
        _: Vec<u8>,
    ) {
        self.forward(Err(reason.to_string())).await;
    }

    async fn close(&mut self, _: &Channel, reason: CloseChannel) -> Result<(), Error> {
        self.forward(Err(reason.to_string())).await;
        Ok(())
    }

    async fn cancel(&mut self, _: &Channel, _: Cancel) -> Result<(), Error> {
        Ok(())
    }

    async fn flow(&mut self, _: &Channel, active: bool) -> Result<bool, Error> {
        Ok(active)
    }
}
