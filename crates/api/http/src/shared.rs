//! State that is shared by all connections of a server.

use std::sync::Arc;

use super::address_limit::AddressLimit;
use super::connection_table::ConnectionTable;
use super::memory::Memory;
use super::metrics::Metrics;
use super::{Ingress, Limits};

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) limits: Limits,
    pub(crate) ingress: Ingress,
    pub(crate) memory: Memory,
    pub(crate) connections: Arc<ConnectionTable>,
    pub(crate) address_limit: Option<Arc<AddressLimit>>,
    pub(crate) metrics: Metrics,
}

impl Shared {
    pub(crate) fn new(ingress: Ingress, mut limits: Limits) -> Arc<Shared> {
        limits.connections_max = limits.connections_max.max(1);
        Arc::new(Shared {
            ingress,
            memory: Memory::new(&limits),
            connections: Arc::default(),
            address_limit: limits.connections_per_address_max.map(AddressLimit::new),
            metrics: Metrics::default(),
            limits,
        })
    }
}
