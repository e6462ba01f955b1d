//! Decides whether this node is fit to lead Raft groups.
//!
//! Each node assesses only itself, and gossips the result. All members therefore agree on which nodes
//! are impaired, even if they cannot reach each other.

mod cost;
mod links;
mod monitor;
mod standing;

pub use self::monitor::FitnessMonitor;
