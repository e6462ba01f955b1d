//! The simulated operator, which leads the cluster through the phases of a run.

use std::fmt::{Arguments, Display};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_types::{NodeId, Random};

use super::admin::AdminRequest;
use super::control::{Control, Counted, Order};
use super::plan::ScalePlan;
use crate::endpoint::CallResult;
use crate::environment::elapsed_ms;
use crate::machine::CrashKind;
use crate::oracle::{Rule, Violation};
use crate::queues::{Shared, client};
use crate::trace::event;
use crate::world::{Fault, Planned};

const CALL_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL_MS: u64 = 50;
/// Time that any one step may take after the faults have ended, in addition to the time per node.
const STEP_MS_MAX: u64 = 30_000;
const STEP_MS_PER_NODE: u64 = 3_000;
/// Larger clusters get one more schedule of random faults for every this many nodes.
const NODES_PER_SCHEDULE: usize = 20;

pub(super) type Step<T = ()> = Result<T, Violation>;

pub(super) struct Operator {
    pub(super) shared: Shared,
    pub(super) control: Control,
    pub(super) plan: Arc<ScalePlan>,
    pub(super) random: Random,
    /// The time at which the random faults end.
    pub(super) faults_until_ms: u64,
}

impl Operator {
    pub(super) fn new(shared: Shared, plan: ScalePlan, seed: u64) -> Operator {
        Operator {
            shared,
            control: Control::default(),
            plan: Arc::new(plan),
            random: Random::new(seed),
            faults_until_ms: 0,
        }
    }

    /// Returns an operator for a concurrent activity.
    pub(super) fn fork(&mut self) -> Operator {
        Operator {
            shared: self.shared.clone(),
            control: self.control.clone(),
            plan: Arc::clone(&self.plan),
            random: Random::new(self.random.next_u64()),
            faults_until_ms: self.faults_until_ms,
        }
    }

    pub(super) async fn run(mut self) -> Step {
        self.record(format_args!("{:?}", self.shared.plan.layout));
        self.record(format_args!("{:?}", self.plan));
        if self.plan.creates_queues_late {
            self.wait_until_balanced().await?;
        }
        let clients = client::run(self.shared.clone(), self.random.next_u64());
        let clients = async {
            let failure = |error| Violation::new(Rule::Client, format!("a client failed: {error}"));
            clients.await.map_err(failure)
        };
        futures::try_join!(clients, self.disturb())?;
        self.wait_until_balanced().await
    }

    async fn disturb(&mut self) -> Step {
        let is_ready = || self.shared.is_ready.load(Ordering::Relaxed).then_some(());
        self.wait("the queues are created", is_ready).await?;
        self.faults_until_ms = elapsed_ms() + self.shared.plan.fault_phase_ms;
        if self.plan.has_faults {
            let faults = self.faults();
            self.control.order(Order::Plan(faults));
        }
        let (control, fault_phase_ms) = (self.control.clone(), self.shared.plan.fault_phase_ms);
        let heal = async {
            sleep_ms(fault_phase_ms).await;
            control.order(Order::Heal);
            Ok(())
        };
        let (mover, widener) = (self.fork(), self.fork());
        futures::try_join!(
            heal,
            mover.move_replicas(),
            widener.resize_queues(),
            self.change_members()
        )?;
        if let Some(scenario) = self.plan.scenario {
            self.record(format_args!("starting the scenario {scenario:?}"));
            scenario.run(self).await?;
            self.control.count(Counted::Scenario);
        }
        self.shared.is_healed.store(true, Ordering::Relaxed);
        Ok(())
    }

    fn faults(&mut self) -> Vec<Planned> {
        let (plan, now_ms) = (Arc::clone(&self.shared.plan), elapsed_ms());
        let (layout, random) = (&plan.layout, &mut self.random);
        let mut faults = Vec::new();
        for _ in 0..=layout.machines / NODES_PER_SCHEDULE {
            faults.extend(plan.faults(random, now_ms, self.faults_until_ms));
        }
        if layout.zones > 0 && random.once_in(2) {
            let zone = random.below(layout.zones as u64) as usize;
            let at_ms = now_ms + random.below(plan.fault_phase_ms);
            let down_ms = 500 + random.below(5_000);
            faults.extend(layout.machines_in(zone).map(|node| Planned {
                at_ms,
                fault: Fault::Restart {
                    node,
                    crash_kind: CrashKind::PowerCut,
                    down_ms,
                },
            }));
            self.control.count(Counted::DeadZone);
        }
        faults.sort_by_key(|planned| planned.at_ms);
        faults
    }

    pub(super) fn record(&self, what: Arguments<'_>) {
        event!(self.shared.trace, elapsed_ms(), "operator: {what}");
    }

    pub(super) fn node_id(&self, machine: usize) -> NodeId {
        self.control.machines()[machine].node_id()
    }

    pub(super) async fn pause(&mut self, ms_max: u64) {
        sleep_ms(self.random.below(ms_max + 1)).await;
    }

    /// Returns a random element of `items`, or `None` if there is none.
    pub(super) fn any<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items = Vec::from_iter(items);
        let count = items.len() as u64;
        (count > 0).then(|| items.swap_remove(self.random.below(count) as usize))
    }

    /// Returns the time by which a step that starts now must have finished.
    pub(super) fn deadline_ms(&self) -> u64 {
        let nodes = self.shared.plan.layout.machines as u64;
        elapsed_ms().max(self.faults_until_ms) + STEP_MS_MAX + nodes * STEP_MS_PER_NODE
    }

    /// Waits until `check` returns a value. `what` describes the condition.
    pub(super) async fn wait<T>(
        &self,
        what: impl Display,
        mut check: impl FnMut() -> Option<T>,
    ) -> Step<T> {
        let deadline_ms = self.deadline_ms();
        while elapsed_ms() < deadline_ms {
            if let Some(value) = check() {
                self.record(format_args!("{what}"));
                return Ok(value);
            }
            sleep_ms(POLL_INTERVAL_MS).await;
        }
        let text = format!(
            "timed out at {deadline_ms} ms while waiting until {what} ({})",
            self.placement_problem().unwrap_or_default()
        );
        Err(Violation::new(Rule::Liveness, text))
    }

    /// Sends a request to a random node once.
    pub(super) async fn attempt(&mut self, request: AdminRequest) -> Result<(), String> {
        let machine = self.shared.gateways.any(&mut self.random);
        let (node, call) = (
            &self.shared.endpoints[machine],
            request.clone().into_request(),
        );
        let result = match call.send_to(node, CALL_TIMEOUT).await {
            CallResult::Response(result) => result,
            other => Err(format!("{other:?}")),
        };
        self.record(format_args!("{request:?}: {result:?}"));
        result
    }

    /// Repeats the request that `make` returns until it succeeds.
    pub(super) async fn insist(&mut self, make: impl Fn(&Operator) -> AdminRequest) -> Step {
        let deadline_ms = self.deadline_ms();
        loop {
            let request = make(self);
            match self.attempt(request.clone()).await {
                Ok(()) => return Ok(()),
                Err(error) if elapsed_ms() >= deadline_ms => {
                    let text = format!("{request:?} still fails at {deadline_ms} ms: {error}");
                    return Err(Violation::new(Rule::Liveness, text));
                }
                Err(_) => sleep_ms(2 * POLL_INTERVAL_MS).await,
            }
        }
    }
}

pub(super) async fn sleep_ms(ms: u64) {
    tokio::time::sleep(Duration::from_millis(ms)).await;
}
