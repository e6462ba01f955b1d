//! Background tasks that move messages, or that fire their timers. They run on the leader of a shard.

mod credit_courier;
mod mover;
mod outbox_relay;
mod ticker;

pub use self::credit_courier::CreditCourier;
pub use self::mover::Mover;
pub use self::outbox_relay::{DELIVERY_BYTES_MAX, OutboxRelay};
pub use self::ticker::Ticker;
