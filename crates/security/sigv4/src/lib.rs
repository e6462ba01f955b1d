//! AWS Signature Version 4: what a request says of its signature, whether that is right, and how requests are signed.
//!
//! ```text
//! read    the header or the query → a claim          sign    adds the headers of a signature
//!   │                                                  │
//! claim   is it for this service, of this time, right? │
//!   └───────────────────────┬──────────────────────────┘
//!                  canonical_request   the text that both sides make of a request
//!                     signing_key      what it is signed with
//! ```
//!
//! Pure: no clock, no IO. A claim is believed after [`SignatureClaim::check_scope`], [`SignatureClaim::check_time`] and [`SignatureClaim::check`].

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
