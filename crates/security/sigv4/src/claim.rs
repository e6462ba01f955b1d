use std::borrow::Cow;
use std::fmt;

use http::request::Parts;

use crate::canonical_request::canonical_request;
use crate::{AmzDate, SignatureError, SigningKey, TERMINATOR, sha256_hex};

/// Maximum allowed clock skew between the client and the server.
const CLOCK_SKEW_SECONDS_MAX: u64 = 15 * 60;

/// The signature fields of a request, which have been parsed but not yet verified.
pub struct SignatureClaim<'a> {
    pub access_key_id: Cow<'a, str>,
    /// The session token, if the request uses temporary credentials.
    pub token: Option<Cow<'a, str>>,
    /// The date in the credential scope, such as `20260102`.
    pub day: Cow<'a, str>,
    pub region: Cow<'a, str>,
    pub service: Cow<'a, str>,
    pub(crate) terminator: Cow<'a, str>,
    pub(crate) signed_at: AmzDate,
    /// The lowercase names of the signed headers, separated by semicolons.
    pub(crate) signed_headers: Cow<'a, str>,
    pub(crate) signature: [u8; 32],
    pub(crate) time_source: TimeSource,
}

/// Where the request's timestamp was found. This determines which headers must be signed and how
/// long the signature is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeSource {
    AmzDateHeader,
    DateHeader,
    /// The timestamp is in the query string of a presigned URL.
    Query {
        expires_seconds: u64,
    },
}

impl SignatureClaim<'_> {
    /// Checks that the credential scope names the expected service, and that its date matches the
    /// request's timestamp.
    pub fn check_scope(&self, service: &str) -> Result<(), SignatureError> {
        if self.terminator != TERMINATOR {
            return Err(SignatureError::Terminator);
        }
        if self.service != service {
            return Err(SignatureError::Service(service.to_owned()));
        }
        if self.day.as_bytes() != &self.signed_at.text()[..8] {
            return Err(SignatureError::Day);
        }
        Ok(())
    }

    /// Checks the region in the credential scope. This is needed only if the server is limited to
    /// specific regions.
    pub fn check_region(&self, is_served: impl FnOnce(&str) -> bool) -> Result<(), SignatureError> {
        match is_served(&self.region) {
            true => Ok(()),
            false => Err(SignatureError::Region(self.region.clone().into_owned())),
        }
    }

    /// Checks that the signature has not expired and is not dated in the future, allowing 15
    /// minutes of clock skew. `now_ms` is in milliseconds since the Unix epoch.
    pub fn check_time(&self, now_ms: u64) -> Result<(), SignatureError> {
        let signed_at = self.signed_at;
        let unix_seconds = now_ms / 1_000;
        let now = AmzDate { unix_seconds };
        let valid_seconds = match self.time_source {
            TimeSource::Query { expires_seconds } => expires_seconds,
            TimeSource::AmzDateHeader | TimeSource::DateHeader => CLOCK_SKEW_SECONDS_MAX,
        };
        let earliest = AmzDate {
            unix_seconds: unix_seconds.saturating_sub(valid_seconds),
        };
        let latest = AmzDate {
            unix_seconds: unix_seconds + CLOCK_SKEW_SECONDS_MAX,
        };
        if signed_at < earliest {
            return Err(SignatureError::Expired {
                signed_at,
                earliest,
                now,
            });
        }
        if signed_at > latest {
            return Err(SignatureError::NotYetCurrent {
                signed_at,
                latest,
                now,
            });
        }
        Ok(())
    }

    /// Verifies the signature of the request. `key` must be the signing key for the request's
    /// credential scope.
    ///
    /// If the access key ID is unknown, call this method with a dummy key, so that the response
    /// time does not reveal whether the access key exists.
    pub fn check(&self, head: &Parts, body: &[u8], key: &SigningKey) -> Result<(), SignatureError> {
        self.check_signed_headers(head)?;
        let body_sha256 = sha256_hex(body);
        let mut sent = head.headers.get_all("x-amz-content-sha256").iter();
        let request = canonical_request(head, &self.signed_headers, &body_sha256);
        let (signature, signed_at) = (&self.signature, self.signed_at);
        let is_valid = sent.all(|sent| sent.as_bytes() == body_sha256)
            && request.is_some_and(|request| {
                key.verify(signature, &request, signed_at, &self.region, &self.service)
            });
        match is_valid {
            true => Ok(()),
            false => Err(SignatureError::DoesNotMatch),
        }
    }

    /// Checks that the signature covers every header that affects the request's meaning. These are
    /// the host, the date and all `x-amz-*` headers. The `x-amzn-*` headers may be unsigned.
    fn check_signed_headers(&self, head: &Parts) -> Result<(), SignatureError> {
        let is_amz = |name: &str| name.starts_with("x-amz-");
        let sent = head.headers.keys().filter(|name| is_amz(name.as_str()));
        let (mut signed, mut has_host, mut previous) = (0, false, "");
        let mut has_date = self.time_source != TimeSource::DateHeader;
        for name in self.signed_headers.split(';') {
            if name <= previous {
                return Err(SignatureError::DoesNotMatch);
            }
            signed += usize::from(is_amz(name));
            has_host |= name == "host";
            has_date |= name == "date";
            previous = name;
        }
        if !has_host {
            return Err(SignatureError::HostNotSigned);
        }
        // To check that every `x-amz-*` header is signed, it is enough to compare the number that
        // were signed with the number that were sent. This works because the list of signed headers
        // has no duplicates. If it names a header that was not sent, we will detect that later,
        // when we build the canonical request.
        match has_date && signed == sent.count() {
            true => Ok(()),
            false => Err(SignatureError::DoesNotMatch),
        }
    }
}

impl fmt::Debug for SignatureClaim<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignatureClaim")
            .field("access_key_id", &self.access_key_id)
            .field("region", &self.region)
            .field("service", &self.service)
            .field("signed_at", &self.signed_at)
            .finish_non_exhaustive()
    }
}
