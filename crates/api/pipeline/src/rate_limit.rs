//! Limits the request rate of each access key on this node.
//!
//! The limiter uses the generic cell rate algorithm, and allows a burst of up to one second's worth
//! of requests. It keeps one bucket for each access key. When authentication is disabled, clients
//! can make up any number of access key IDs, so we limit the number of buckets.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_http::client_network;
use squorum_policy::Identity;
use squorum_types::measure::Counter;
use tokio::time::Instant;

use crate::caller::claimed_access_key;
use crate::{AccessError, Action, Authentication, Category, Permission, Request, Requester};

const BURST: Duration = Duration::from_secs(1);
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
    /// limit, because a client could otherwise bypass the limit by creating new sessions.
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

#[derive(Debug, Default)]
pub(crate) struct RateLimiter {
    hasher: RandomState,
    buckets: Mutex<Buckets>,
    pub(crate) rejected: Counter,
}

#[derive(Debug, Default)]
struct Buckets {
    /// The time at which each bucket will have refilled completely. A bucket that has no entry here
    /// is already full.
    full_at: HashMap<u64, Instant>,
    swept_at: Option<Instant>,
}

impl RateLimiter {
    pub(crate) fn admit(
        &self,
        per_second: Option<NonZeroU32>,
        request: Request<'_>,
        requester: &Requester,
        action: Action<'_>,
    ) -> Result<(), AccessError> {
        let Some(limit) = per_second else {
            return Ok(());
        };
        if action.category == Category::Monitoring
            || matches!(
                requester.method,
                Authentication::None | Authentication::Owner
            )
        {
            return Ok(());
        }
        let frees_space = matches!(action.permission, Permission::Policy(it) if SPACE_FREEING_ACTIONS.contains(&it));
        if self.take(
            Client::identify(request, requester),
            frees_space,
            limit,
            Instant::now(),
        ) {
            return Ok(());
        }
        self.rejected.increment();
        Err(AccessError::RateExceeded { limit })
    }

    fn take(&self, client: Client<'_>, frees_space: bool, limit: NonZeroU32, now: Instant) -> bool {
        let mut key = self.hasher.hash_one((client, frees_space));
        let mut buckets = self.buckets.lock();
        if buckets.swept_at.is_none_or(|at| now >= at + BURST) {
            buckets.full_at.retain(|_, full_at| *full_at > now);
            buckets.swept_at = Some(now);
        }
        // Authenticated clients always get their own bucket, even if the table is full. The table
        // still cannot grow without bound, because the cluster has a limited number of users and
        // roles.
        let is_verified = matches!(client, Client::AccessKey(_) | Client::Sessions(_));
        let table = &mut buckets.full_at;
        if !is_verified && table.len() >= BUCKETS_MAX && !table.contains_key(&key) {
            key = self.hasher.hash_one((Client::Overflow, frees_space));
        }
        let full_at = table.entry(key).or_insert(now);
        let next = now.max(*full_at) + BURST / limit.get();
        let is_allowed = next <= now + BURST;
        if is_allowed {
            *full_at = next;
        }
        is_allowed
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const LIMIT: NonZeroU32 = NonZeroU32::new(10).unwrap();

    fn allowed(
        limiter: &RateLimiter,
        client: Client<'_>,
        frees_space: bool,
        now: Instant,
    ) -> usize {
        let attempts = (0..100).map(|_| limiter.take(client, frees_space, LIMIT, now));
        attempts.filter(|is_allowed| *is_allowed).count()
    }

    #[test]
    fn a_key_gets_its_rate_and_a_burst_of_one_second() {
        let (limiter, start) = (RateLimiter::default(), Instant::now());
        let key = Client::AccessKey("a");
        assert_eq!(allowed(&limiter, key, false, start), 10);
        assert_eq!(allowed(&limiter, key, true, start), 10);
        assert_eq!(allowed(&limiter, Client::AccessKey("b"), false, start), 10);
        assert_eq!(allowed(&limiter, key, false, start + BURST * 3 / 10), 3);
        assert_eq!(allowed(&limiter, key, false, start + BURST * 60), 10);
    }

    #[test]
    fn invented_keys_neither_grow_the_table_nor_displace_verified_ones() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for number in 0..BUCKETS_MAX + 100 {
            limiter.take(Client::Claimed(&number.to_string()), false, LIMIT, now);
        }
        assert_eq!(limiter.buckets.lock().full_at.len(), BUCKETS_MAX + 1);
        assert_eq!(allowed(&limiter, Client::Claimed("new"), false, now), 0);
        assert_eq!(allowed(&limiter, Client::AccessKey("a"), false, now), 10);
        assert_eq!(
            allowed(&limiter, Client::Claimed("new"), false, now + BURST),
            10
        );
        assert_eq!(limiter.buckets.lock().full_at.len(), 1);
    }
}
