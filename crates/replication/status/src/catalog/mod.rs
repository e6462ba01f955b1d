//! The catalog of the findings and the problems that Squorum reports.
//!
//! A *finding* concerns the cluster or a node, and is part of the status. A *problem* concerns a
//! queue, a subscription or a schedule group, and never makes the cluster unhealthy.
//!
//! To add a finding, describe it in [`findings`], and report it from the function that already looks
//! at the same evidence. For what the members gossip, that is in `status/findings.rs` of
//! `squorum-cluster`. Then run `make reference`.

pub(crate) mod findings;
pub(crate) mod problems;
