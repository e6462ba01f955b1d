//! Takes backups of real state machines, and restores and repairs them.

#![allow(clippy::unwrap_used)]

mod format;
mod meta_restore;
mod repair;
mod shard_restore;
mod support;
mod usage;
