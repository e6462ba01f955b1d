//! The statistics for one type of request to one queue: send, receive or delete.

use std::cmp::Reverse;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use squorum_types::Caller;

use super::sliding_window::SlidingWindow;

/// Maximum number of clients that a node tracks for each queue and type of request.
const CLIENTS_MAX: usize = 10;

#[derive(Debug, Default)]
pub(super) struct Calls {
    messages: SlidingWindow<60>,
    messages_total: u64,
    /// The busiest clients. The first one made the most recent request.
    clients: Vec<TrackedClient>,
}

#[derive(Debug)]
struct TrackedClient {
    principal: Arc<str>,
    address: IpAddr,
    last_at: Duration,
    messages: SlidingWindow<60>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecentCalls {
    /// Approximate number of messages in the last minute.
    pub messages_last_minute: u64,
    /// Number of messages since the nodes began to track the queue.
    pub messages_total: u64,
    /// The most recent request, or `None` if no request has been made since the nodes started.
    pub last: Option<LastCall>,
    /// The clients, busiest first. Only `Monitor::clients` fills this in.
    pub clients: Vec<Client>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastCall {
    pub ago: Duration,
    /// The principal that signed the request.
    pub principal: Arc<str>,
    pub address: IpAddr,
}

/// The activity of one principal at one address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    pub last: LastCall,
    pub messages_last_minute: u64,
}

impl Calls {
    pub(super) fn record(&mut self, caller: &Caller, messages: usize, at: Duration) {
        self.messages.add(messages as u64, at);
        self.messages_total += messages as u64;
        let known = self.clients.iter().position(|client| {
            client.address == caller.source_address && *client.principal == caller.principal
        });
        let index = known.unwrap_or_else(|| self.track(caller, at));
        self.clients.swap(0, index);
        self.clients[0].last_at = at;
        self.clients[0].messages.add(messages as u64, at);
    }

    /// Starts tracking a client and returns its index. If the list is full, the new client replaces
    /// the least active one.
    fn track(&mut self, caller: &Caller, at: Duration) -> usize {
        let activity = |index: &usize| {
            let client = &self.clients[*index];
            (client.messages.estimate(at), client.last_at)
        };
        if self.clients.len() >= CLIENTS_MAX
            && let Some(index) = (0..self.clients.len()).min_by_key(activity)
        {
            self.clients.swap_remove(index);
        }
        // Most queues have a single client, so do not allocate room for more.
        self.clients.reserve_exact(1);
        self.clients.push(TrackedClient {
            principal: caller.principal.as_str().into(),
            address: caller.source_address,
            last_at: at,
            messages: SlidingWindow::default(),
        });
        self.clients.len() - 1
    }

    pub(super) fn messages_last_minute(&self, now: Duration) -> u64 {
        self.messages.estimate(now)
    }

    pub(super) fn read(&self, now: Duration) -> RecentCalls {
        RecentCalls {
            messages_last_minute: self.messages_last_minute(now),
            messages_total: self.messages_total,
            last: self.clients.first().map(|client| client.last_call(now)),
            clients: Vec::new(),
        }
    }

    pub(super) fn clients(&self, now: Duration) -> Vec<Client> {
        let clients = self.clients.iter().map(|client| Client {
            last: client.last_call(now),
            messages_last_minute: client.messages.estimate(now),
        });
        clients.collect()
    }
}

impl TrackedClient {
    fn last_call(&self, now: Duration) -> LastCall {
        LastCall {
            ago: now.saturating_sub(self.last_at),
            principal: Arc::clone(&self.principal),
            address: self.address,
        }
    }
}

impl RecentCalls {
    /// Merges in another node's statistics, which were read `age` ago.
    pub(super) fn add(&mut self, other: &RecentCalls, age: Duration) {
        self.messages_last_minute += other.messages_last_minute;
        self.messages_total += other.messages_total;
        if let Some(last) = &other.last
            && self
                .last
                .as_ref()
                .is_none_or(|known| last.ago + age < known.ago)
        {
            self.last = Some(LastCall {
                ago: last.ago + age,
                ..last.clone()
            });
        }
        for client in &other.clients {
            let is_same = |known: &&mut Client| {
                known.last.address == client.last.address
                    && known.last.principal == client.last.principal
            };
            match self.clients.iter_mut().find(is_same) {
                Some(known) => {
                    known.messages_last_minute += client.messages_last_minute;
                    known.last.ago = known.last.ago.min(client.last.ago);
                }
                None => self.clients.push(client.clone()),
            }
        }
        self.clients
            .sort_by_key(|client| (Reverse(client.messages_last_minute), client.last.ago));
    }
}
