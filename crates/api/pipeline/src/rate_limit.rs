//! Limits the request rate of each access key on this node.
//!
//! The limiter uses the generic cell rate algorithm, and allows a burst of up to one second's worth
//! of requests. It keeps one bucket for each access key. When authentication is disabled, clients
//! can make up any number of access key IDs, so we limit the number of buckets.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use squorum_http::client_network;
use squorum_policy::Identity;
use squorum_types::measure::Counter;
use squorum_types::service::{QuotaKind, QuotaUsage};
use tokio::time::Instant;

use crate::caller::claimed_access_key;
use crate::{AccessError, Action, Authentication, Call, Category, Permission, Request, Requester};

const BURST: Duration = Duration::from_secs(1);
/// The time over which the reported rates are averaged.
const WINDOW: Duration = Duration::from_secs(10);
/// Maximum number of accounts, users and roles whose rates are reported.
const OBSERVED_MAX: usize = 1_000;
/// The rate at which the status and the metrics can be read, however low the limit is.
const MONITORING_RATE_MIN: u64 = 20;
/// Maximum number of buckets. When the table is full, new unverified clients share a single bucket.
const BUCKETS_MAX: usize = 65_536;
/// Actions that free disk space. These actions are rate-limited separately, so that they still work
/// when an access key has used up its limit by sending messages.
const SPACE_FREEING_ACTIONS: [&str; 5] = [
    "sqs:ReceiveMessage",
    "sqs:DeleteMessage",
    "sqs:ChangeMessageVisibility",
    "sqs:PurgeQueue",
    "sqs:DeleteQueue",
];

/// Identifies a client for the purpose of rate limiting.
#[derive(Clone, Copy, Debug, Hash)]
enum Client<'a> {
    AccessKey(&'a str),
    /// All sessions that belong to the same role, user or root account. They share a single rate
    /// limit, because a client could otherwise bypass the limit by creating new sessions. If a user
    /// has a limit of its own, that limit also covers the user's access keys.
    Sessions(&'a str),
    /// The unverified access key ID of a request when authentication is disabled.
    Claimed(&'a str),
    Unsigned(IpAddr),
    Overflow,
}

impl<'a> Client<'a> {
    fn identify(request: Request<'a>, requester: &'a Requester) -> Client<'a> {
        let Some(credential) = requester.credential() else {
            let claimed = claimed_access_key(request.head).filter(|_| !requester.has_policies());
            let unsigned = Client::Unsigned(client_network(request.origin.address));
            return claimed.map_or(unsigned, Client::Claimed);
        };
        match &credential.principal.identity {
            _ if credential.expires_at.is_none() => Client::AccessKey(&credential.access_key_id),
            Identity::Session { role_id: id, .. } | Identity::User { id, .. } => {
                Client::Sessions(id)
            }
            _ => Client::Sessions(credential.account.as_str()),
        }
    }
}

/// Each class of requests has its own bucket, so that a throttled sender can still consume messages
/// and find out what is wrong.
#[derive(Clone, Copy, Debug, Hash)]
enum Class {
    FreesSpace,
    Report,
    Monitoring,
    Other,
}

/// A limit in requests per second, and the account, user or role that it was configured for.
#[derive(Clone, Copy, Debug)]
struct Limit<'a> {
    subject: &'a str,
    rate: u64,
}

#[derive(Debug, Default)]
pub(crate) struct RateLimiter {
    hasher: RandomState,
    buckets: Mutex<Buckets>,
    pub(crate) rejected: Counter,
}

#[derive(Debug, Default)]
struct Buckets {
    /// A client that has no entry has a full bucket.
    table: HashMap<u64, Bucket>,
    window_started_at: Option<Instant>,
    /// The rate of each subject's busiest bucket in the previous window.
    usage: Vec<QuotaUsage>,
}

#[derive(Debug)]
struct Bucket {
    /// The time at which the bucket will have refilled completely.
    full_at: Instant,
    /// Counts the requests of the current window, including the rejected ones.
    requests: QuotaUsage,
}

impl RateLimiter {
    pub(crate) fn admit(&self, call: &Call<'_>, action: Action<'_>) -> Result<(), AccessError> {
        let (quota, requester) = (&call.options().request_rate, call.requester());
        if !quota.is_set() || requester.method == Authentication::Owner {
            return Ok(());
        }
        let class = match (action.category, action.permission) {
            (Category::Health, _) => return Ok(()),
            (Category::Monitoring, _) => Class::Monitoring,
            (Category::Report, _) => Class::Report,
            (_, Permission::Policy(it)) if SPACE_FREEING_ACTIONS.contains(&it) => Class::FreesSpace,
            _ => Class::Other,
        };
        let account = &call.caller.account;
        let name = (!quota.overrides.is_empty()).then(|| subject_of(requester));
        let own = name
            .flatten()
            .and_then(|it| quota.overrides.get_key_value(&it));
        let (client, subject, rate) = match own {
            Some((subject, rate)) => (Client::Sessions(subject), subject.as_str(), *rate),
            None => {
                let client = Client::identify(call.request, requester);
                (client, account.as_str(), quota.of(account))
            }
        };
        let rate = match (rate, class) {
            (None, _) => return Ok(()),
            (Some(rate), Class::Monitoring) => rate.max(MONITORING_RATE_MIN),
            (Some(rate), _) => rate,
        };
        if self.take(client, class, Limit { subject, rate }, Instant::now()) {
            return Ok(());
        }
        self.rejected.increment();
        Err(AccessError::RateExceeded { limit: rate })
    }

    pub(crate) fn usage(&self, now: Instant) -> Vec<QuotaUsage> {
        self.buckets(now).usage.clone()
    }

    fn buckets(&self, now: Instant) -> MutexGuard<'_, Buckets> {
        let mut buckets = self.buckets.lock();
        let elapsed = now.saturating_duration_since(*buckets.window_started_at.get_or_insert(now));
        if elapsed >= WINDOW {
            buckets.end_window(elapsed, now);
        }
        buckets
    }

    fn take(&self, client: Client<'_>, class: Class, limit: Limit<'_>, now: Instant) -> bool {
        let mut key = self.hasher.hash_one((client, class));
        let table = &mut self.buckets(now).table;
        // Authenticated clients always get their own bucket, even if the table is full. The table
        // still cannot grow without bound, because the cluster has a limited number of users and
        // roles.
        let is_verified = matches!(client, Client::AccessKey(_) | Client::Sessions(_));
        if !is_verified && table.len() >= BUCKETS_MAX && !table.contains_key(&key) {
            key = self.hasher.hash_one((Client::Overflow, class));
        }
        let bucket = table.entry(key).or_insert_with(|| Bucket {
            full_at: now,
            requests: QuotaUsage {
                kind: QuotaKind::RequestRate,
                subject: limit.subject.to_owned(),
                used: 0,
                limit: limit.rate,
            },
        });
        bucket.requests.used += 1;
        let next = now.max(bucket.full_at) + BURST / u32::try_from(limit.rate).unwrap_or(u32::MAX);
        let is_allowed = next <= now + BURST;
        if is_allowed {
            bucket.full_at = next;
        }
        is_allowed
    }
}

impl Buckets {
    fn end_window(&mut self, elapsed: Duration, now: Instant) {
        let mut busiest = BTreeMap::<String, QuotaUsage>::new();
        self.table.retain(|_, bucket| {
            let mut rate = bucket.requests.clone();
            let requests = std::mem::take(&mut bucket.requests.used);
            rate.used = (requests as f64 / elapsed.as_secs_f64()).round() as u64;
            if (busiest.get(&rate.subject)).is_none_or(|it| it.percent() < rate.percent()) {
                busiest.insert(rate.subject.clone(), rate);
            }
            bucket.full_at > now
        });
        self.usage = busiest.into_values().collect();
        self.usage.sort_by_key(|it| Reverse(it.percent()));
        self.usage.truncate(OBSERVED_MAX);
        self.window_started_at = Some(now);
    }
}

/// Returns the name under which the caller's user or role can have a limit of its own.
fn subject_of(requester: &Requester) -> Option<String> {
    let principal = requester.principal();
    let (kind, name) = match &principal.identity {
        Identity::User { name, .. } => ("user", name.as_str()),
        Identity::Session { role_arn, .. } => ("role", role_arn.rsplit('/').next()?),
        _ => return None,
    };
    Some(format!("{}:{kind}/{name}", principal.account).to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::Class::{FreesSpace, Other};
    use super::*;

    const LIMIT: Limit<'_> = Limit {
        subject: "account",
        rate: 10,
    };

    fn allowed(limiter: &RateLimiter, client: Client<'_>, class: Class, now: Instant) -> usize {
        let attempts = (0..100).map(|_| limiter.take(client, class, LIMIT, now));
        attempts.filter(|is_allowed| *is_allowed).count()
    }

    #[test]
    fn a_key_gets_its_rate_and_a_burst_of_one_second() {
        let (limiter, start) = (RateLimiter::default(), Instant::now());
        let key = Client::AccessKey("a");
        assert_eq!(allowed(&limiter, key, Other, start), 10);
        assert_eq!(allowed(&limiter, key, FreesSpace, start), 10);
        assert_eq!(allowed(&limiter, Client::AccessKey("b"), Other, start), 10);
        assert_eq!(allowed(&limiter, key, Other, start + BURST * 3 / 10), 3);
        assert_eq!(allowed(&limiter, key, Other, start + BURST * 60), 10);
    }

    #[test]
    fn the_usage_is_the_rate_of_the_busiest_key_in_the_previous_window() {
        let (limiter, start) = (RateLimiter::default(), Instant::now());
        for key in ["a", "b", "b"] {
            allowed(&limiter, Client::AccessKey(key), Other, start);
        }
        let rates = |at| Vec::from_iter(limiter.usage(at).iter().map(|it| it.used));
        assert_eq!(rates(start + WINDOW), [20]);
        assert!(rates(start + WINDOW * 2).is_empty());
    }

    #[test]
    fn invented_keys_neither_grow_the_table_nor_displace_verified_ones() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for number in 0..BUCKETS_MAX + 100 {
            limiter.take(Client::Claimed(&number.to_string()), Other, LIMIT, now);
        }
        assert_eq!(limiter.buckets.lock().table.len(), BUCKETS_MAX + 1);
        assert_eq!(allowed(&limiter, Client::Claimed("new"), Other, now), 0);
        assert_eq!(allowed(&limiter, Client::AccessKey("a"), Other, now), 10);
        assert_eq!(
            allowed(&limiter, Client::Claimed("new"), Other, now + WINDOW),
            10
        );
        assert_eq!(limiter.buckets.lock().table.len(), 1);
    }
}
