//! Signing and verification of requests with AWS Signature Version 4 (SigV4).
//!
//! ```text
//! read    parses the header or the query string      sign    adds the signature headers
//!   │                                                  │
//! claim   checks the scope, time and signature         │
//!   └───────────────────────┬──────────────────────────┘
//!                  canonical_request   builds the normalized request that is signed
//!                     signing_key      derives the key and computes the signature
//! ```
//!
//! This crate performs no I/O and does not read the clock. A request is authenticated only after
//! [`SignatureClaim::check_scope`], [`SignatureClaim::check_time`] and [`SignatureClaim::check`]
//! have all succeeded.

mod amz_date;
mod canonical_request;
mod claim;
mod credentials;
mod digest;
mod error;
mod explanation;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod path;
mod presigned;
mod query;
mod read;
mod sign;
mod signing_key;

pub use self::amz_date::AmzDate;
pub use self::claim::SignatureClaim;
pub use self::credentials::Credentials;
pub use self::digest::sha256_hex;
pub use self::error::{SignatureError, SignatureErrorKind};
pub use self::explanation::EXPLANATION_START;
pub use self::path::is_normal_path;
pub use self::read::read_claim;
pub use self::sign::sign;
pub use self::signing_key::SigningKey;

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const TERMINATOR: &str = "aws4_request";
const X_AMZ_DATE: http::HeaderName = http::HeaderName::from_static("x-amz-date");
const X_AMZ_SECURITY_TOKEN: http::HeaderName =
    http::HeaderName::from_static("x-amz-security-token");
