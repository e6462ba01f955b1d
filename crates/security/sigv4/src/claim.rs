use std::borrow::Cow;
use std::fmt;

use http::request::Parts;

use crate::canonical_request::canonical_request;
use crate::{AmzDate, SignatureError, SigningKey, TERMINATOR, sha256_hex};

/// How far the clock of whoever signs may be off.
const CLOCK_DIFFERENCE_SECONDS_MAX: u64 = 15 * 60;

/// What a request says of its signature; read, not believed.
pub struct SignatureClaim<'a> {
    pub access_key_id: Cow<'a, str>,
    /// Of a session.
    pub token: Option<Cow<'a, str>>,
    /// As in `20260102`.
    pub day: Cow<'a, str>,
    pub region: Cow<'a, str>,
    pub service: Cow<'a, str>,
    pub(crate) terminator: Cow<'a, str>,
    pub(crate) signed_at: AmzDate,
    /// Names in lower case with semicolons between them.
    pub(crate) signed_headers: Cow<'a, str>,
    pub(crate) signature: [u8; 32],
    pub(crate) time_source: TimeSource,
}

/// Where the time comes from, which settles what else has to be signed and how long the signature counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeSource {
    AmzDateHeader,
    DateHeader,
    /// Of a presigned request.
    Query {
        expires_seconds: u64,
    },
}

impl SignatureClaim<'_> {
    /// Whether it is for this service, and for the day on which it was signed.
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

    /// For servers that serve some regions only.
    pub fn check_region(&self, is_served: impl FnOnce(&str) -> bool) -> Result<(), SignatureError> {
        match is_served(&self.region) {
            true => Ok(()),
            false => Err(SignatureError::Region(self.region.clone().into_owned())),
        }
    }

    /// Whether it was signed lately, by a clock that may be off by 15 minutes. `now_ms` is since the Unix epoch.
    pub fn check_time(&self, now_ms: u64) -> Result<(), SignatureError> {
        let signed_at = self.signed_at;
        let unix_seconds = now_ms / 1_000;
        let now = AmzDate { unix_seconds };
        let valid_seconds = match self.time_source {
            TimeSource::Query { expires_seconds } => expires_seconds,
            TimeSource::AmzDateHeader | TimeSource::DateHeader => CLOCK_DIFFERENCE_SECONDS_MAX,
        };
        let earliest = AmzDate {
            unix_seconds: unix_seconds.saturating_sub(valid_seconds),
        };
        let latest = AmzDate {
            unix_seconds: unix_seconds + CLOCK_DIFFERENCE_SECONDS_MAX,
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

    /// Whether whoever has the key has signed this request. `key` is that of the claim's day, region and service; for
    /// an access key that nobody has, any key, so that the time that takes tells nothing.
    pub fn check(&self, head: &Parts, body: &[u8], key: &SigningKey) -> Result<(), SignatureError> {
        self.check_signed_headers(head)?;
        let body_sha256 = sha256_hex(body);
        let mut sent = head.headers.get_all("x-amz-content-sha256").iter();
        let request = canonical_request(head, &self.signed_headers, &body_sha256);
        let (signature, signed_at) = (&self.signature, self.signed_at);
        let is_right = sent.all(|sent| sent.as_bytes() == body_sha256)
            && request.is_some_and(|request| {
                key.verify(signature, &request, signed_at, &self.region, &self.service)
            });
        match is_right {
            true => Ok(()),
            false => Err(SignatureError::DoesNotMatch),
        }
    }

    /// Headers that the server obeys have to be signed: the host, the date, and every `x-amz-*`, but not `x-amzn-*`.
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
        // No name is there twice, and the canonical request has no name of a header that was not sent.
        match has_date && signed == sent.count() {
            true => Ok(()),
            false => Err(SignatureError::DoesNotMatch),
        }
    }
}

impl fmt::Debug for SignatureClaim<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Claim")
            .field("access_key_id", &self.access_key_id)
            .field("region", &self.region)
            .field("service", &self.service)
            .field("signed_at", &self.signed_at)
            .finish_non_exhaustive()
    }
}
