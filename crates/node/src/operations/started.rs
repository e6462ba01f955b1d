use std::fmt;
use std::sync::{Arc, OnceLock, Weak};

use super::Gateway;

/// A weak reference to the gateway. Components that are created before the gateway use this to
/// access it later.
///
/// The gateway is available from the end of startup until the node is dropped. Cloning the
/// reference is cheap.
#[derive(Clone, Default)]
pub struct WeakGateway {
    gateway: Arc<OnceLock<Weak<Gateway>>>,
}

impl WeakGateway {
    /// Stores the reference to the gateway. Panics if called more than once.
    pub fn set(&self, gateway: &Arc<Gateway>) {
        let is_first = self.gateway.set(Arc::downgrade(gateway)).is_ok();
        assert!(is_first, "the gateway must only be set once");
    }

    pub fn get(&self) -> Option<Arc<Gateway>> {
        self.gateway.get()?.upgrade()
    }
}

impl fmt::Debug for WeakGateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WeakGateway")
            .field("has_started", &self.gateway.get().is_some())
            .finish_non_exhaustive()
    }
}
