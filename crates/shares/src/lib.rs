//! Divides a node's capacity. A [`BackgroundPacer`] gives background work what clients leave, and a
//! [`Pool`] is a semaphore that is fair to accounts and their principals.
//!
//! A pool follows two rules, and never takes back what it has granted:
//!
//! 1. A principal may hold at most nine times as much as remains free. Alone, it can therefore use
//!    nine tenths of the pool, and several busy principals converge on equal shares.
//! 2. Capacity that becomes free goes to the waiting account that holds the least, and within that
//!    account to the principal that holds the least.
//!
//! See [ADR 34](../../../docs/internals/adr/0034-fair-shares.md).

mod background;
mod holdings;
mod pool;
mod spare_rate;

pub use self::background::{BackgroundPacer, PacedJob};
pub use self::pool::{Membership, Pool, Share};
pub use self::spare_rate::{INTERVAL, RATE_MIN};
