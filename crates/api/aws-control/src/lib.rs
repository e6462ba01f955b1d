//! The AWS services on the SQS port that handle no messages: IAM, STS and the part of Lambda that
//! manages event source mappings.
//!
//! The port in `squorum-aws` determines the action of a request and passes it to the service's `serve`
//! function. That function boxes its future, so that the handlers are compiled in this crate, which
//! does not need to be optimized.

pub mod iam;
pub mod lambda;
pub mod sts;
