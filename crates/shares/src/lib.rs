//! A semaphore that divides its capacity fairly between accounts and their principals.
//!
//! A [`Pool`] follows two rules, and never takes back what it has granted:
//!
//! 1. A principal may hold at most nine times as much as remains free. Alone, it can therefore use
//!    nine tenths of the pool, and several busy principals converge on equal shares.
//! 2. Capacity that becomes free goes to the waiting account that holds the least, and within that
//!    account to the principal that holds the least.
//!
//! See [ADR 34](../../../docs/internals/adr/0034-fair-shares.md).

mod holdings;
mod pool;

pub use self::pool::{Membership, Pool, Share};
