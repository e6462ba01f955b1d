use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Random;

/// The machines that clients send their requests to, like the targets of a load balancer. Clones
/// share the same list, which is never empty.
#[derive(Clone, Debug)]
pub(crate) struct Gateways(Arc<Mutex<Vec<usize>>>);

impl Gateways {
    pub(crate) fn first(count: usize) -> Gateways {
        Gateways(Arc::new(Mutex::new((0..count).collect())))
    }

    pub(crate) fn all(&self) -> Vec<usize> {
        self.0.lock().clone()
    }

    pub(crate) fn contains(&self, machine: usize) -> bool {
        self.0.lock().contains(&machine)
    }

    /// Returns the machine at `position`, wrapping around at the end of the list.
    pub(crate) fn nth(&self, position: usize) -> usize {
        let machines = self.0.lock();
        machines[position % machines.len()]
    }

    pub(crate) fn any(&self, random: &mut Random) -> usize {
        let machines = self.0.lock();
        machines[random.below(machines.len() as u64) as usize]
    }

    pub(crate) fn add(&self, machine: usize) {
        self.0.lock().push(machine);
    }

    pub(crate) fn remove(&self, machine: usize) {
        self.0.lock().retain(|other| *other != machine);
    }
}
