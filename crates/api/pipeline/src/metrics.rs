//! Counts rejected requests.

use squorum_types::measure::Counter;

use crate::AccessError;

const AUTHENTICATION: [&str; 5] = [
    "signature",
    "unknown_key",
    "expired_token",
    "unsigned",
    "web_identity",
];
const DENIALS: [&str; 4] = ["policy", "owner_only", "tls_required", "browser"];

#[derive(Debug, Default)]
pub(crate) struct Rejections {
    authentication: [Counter; AUTHENTICATION.len()],
    denials: [Counter; DENIALS.len()],
}

/// Numbers of rejected requests, by reason. Reasons with a count of zero are included, so that
/// monitoring systems can compute rates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RejectionCounts {
    pub authentication_failures: Vec<(&'static str, u64)>,
    pub denials: Vec<(&'static str, u64)>,
}

impl Rejections {
    pub(crate) fn count(&self, error: &AccessError) {
        use AccessError as E;
        let [
            signature,
            unknown_key,
            expired_token,
            unsigned,
            web_identity,
        ] = &self.authentication;
        let [policy, owner_only, tls_required, browser] = &self.denials;
        let counter = match error {
            E::Signature(_) | E::SignatureMismatch { .. } => signature,
            E::InvalidToken => unknown_key,
            E::ExpiredToken => expired_token,
            E::MissingToken | E::AuthenticationNotSetUp => unsigned,
            E::WebIdentity(_) => web_identity,
            E::Denied(_) => policy,
            E::OwnerRequired => owner_only,
            E::PlainHttp => tls_required,
            E::CrossOrigin | E::UnknownHost | E::ReceiveFromBrowser => browser,
            E::RateExceeded { .. }
            | E::AuthenticationRequired(_)
            | E::Unavailable
            | E::Internal => return,
        };
        counter.increment();
    }

    pub(crate) fn read(&self) -> RejectionCounts {
        let read = |names: &[&'static str], counters: &[Counter]| {
            let counts = counters.iter().map(Counter::get);
            names.iter().copied().zip(counts).collect()
        };
        RejectionCounts {
            authentication_failures: read(&AUTHENTICATION, &self.authentication),
            denials: read(&DENIALS, &self.denials),
        }
    }
}
