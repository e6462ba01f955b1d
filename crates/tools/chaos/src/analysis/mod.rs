//! Derives the verdict from a history.
//!
//! A call can have taken effect at any time between its start and its end. The rules report only what
//! is wrong under every such timing. `cluster-tests/squorum_tests/workloads/checker.py` implements the
//! delivery rules independently, and `cluster-tests/tests/chaos` verifies that the two agree.

mod delivery;
mod events;
mod fifo;
mod impact;
mod rule;
mod sdk;

use serde::Serialize;

pub(crate) use self::delivery::Account;
use self::events::Events;
pub(crate) use self::impact::Impact;
use self::rule::{Rule, Violations};
use crate::history::{History, Queue};
use crate::text::{count, seconds};

/// Minimum number of acknowledged messages in each queue for a run to pass.
pub(crate) const MESSAGES_MIN: usize = 100;
/// With fewer endpoints, none of them may belong to the majority that has to make progress.
const ENDPOINTS_MIN: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Verdict {
    Passed,
    Violated,
    Inconclusive,
}

#[derive(Debug)]
pub(crate) struct Analysis<'a> {
    pub(crate) history: &'a History,
    /// The accounts, in the order of [`Queue::ALL`].
    pub(crate) accounts: [Account; 2],
    pub(crate) impacts: Vec<Impact<'a>>,
    pub(crate) violations: Violations<'a>,
    /// The reasons why the run cannot pass even if there are no violations.
    pub(crate) doubts: Vec<String>,
}

impl<'a> Analysis<'a> {
    pub(crate) fn new(history: &'a History) -> Analysis<'a> {
        let mut violations = Violations::default();
        let accounts = Queue::ALL.map(|queue| {
            let events = Events::new(history, queue);
            if queue == Queue::Fifo {
                fifo::check(&events, &mut violations);
            }
            delivery::check(&events, history.is_drained, &mut violations)
        });
        delivery::check_errors(history, &mut violations);
        let impacts = history
            .faults
            .iter()
            .map(|fault| Impact::new(history, fault))
            .collect();
        let mut analysis = Analysis {
            history,
            accounts,
            impacts,
            violations,
            doubts: history.problems.clone(),
        };
        analysis.check_faults();
        analysis.check_processes();
        analysis.check_coverage();
        analysis
    }

    pub(crate) fn verdict(&self) -> Verdict {
        match (self.violations.by_rule.is_empty(), self.doubts.is_empty()) {
            (false, _) => Verdict::Violated,
            (true, false) => Verdict::Inconclusive,
            (true, true) => Verdict::Passed,
        }
    }

    /// Returns the longest stall of the faults that left a majority, or of those that did not.
    pub(crate) fn longest_stall(&self, majority: bool) -> Option<f64> {
        let impacts = self
            .impacts
            .iter()
            .filter(|impact| impact.fault.majority == majority && !impact.fault.aborted);
        impacts.map(|impact| impact.stall).reduce(f64::max)
    }

    /// Returns every rule, and whether this run was able to check it.
    pub(crate) fn rules(&self) -> impl Iterator<Item = (Rule, bool)> {
        let (history, had_majority) = (self.history, self.longest_stall(true).is_some());
        let application = history.application.as_ref();
        let completeness = [rule::LOST, rule::UNEXPECTED].map(|rule| (rule, history.is_drained));
        completeness
            .into_iter()
            .chain(rule::SAFETY.map(|rule| (rule, true)))
            .chain([
                (rule::PROGRESS, had_majority),
                (rule::CRASH, history.run.seed.is_some()),
                (rule::STALL, had_majority && history.run.max_stall.is_some()),
                (
                    rule::APPLICATION,
                    application.is_some_and(|it| it.exit_code.is_some() && it.connections > 0),
                ),
            ])
    }

    fn check_faults(&mut self) {
        for impact in self.impacts.iter().filter(|impact| !impact.fault.aborted) {
            let name = &impact.fault.name;
            let doubt = format!(
                "The fault \"{name}\" left no trace in the status, the errors or the latency."
            );
            if impact.evidence.is_empty() && !self.doubts.contains(&doubt) {
                self.doubts.push(doubt);
            }
            if !impact.fault.majority {
                continue;
            }
            if !impact.has_progress && self.history.run.endpoints < ENDPOINTS_MIN {
                self.doubts.push(format!(
                    "A queue made no progress during the fault \"{name}\", but the fault may have \
                     affected only the given endpoints. Give the address of every node."
                ));
            } else if !impact.has_progress {
                let text = format!(
                    "A queue made no progress during the fault \"{name}\", which should leave a majority."
                );
                self.violations.add(rule::PROGRESS, text, &[]);
            }
            let at_node = impact
                .node_stall
                .iter()
                .map(|it| (it.stall, format!(" at {}", it.endpoint)));
            let mut stalls = std::iter::once((impact.stall, String::new())).chain(at_node);
            if let Some(limit) = self.history.run.max_stall
                && let Some((stall, place)) = stalls.find(|(stall, _)| *stall > limit)
            {
                let (stall, limit) = (seconds(stall), seconds(limit));
                let text = format!(
                    "The fault \"{name}\" stalled a queue{place} for {stall}, and the limit is {limit}."
                );
                self.violations.add(rule::STALL, text, &[]);
            }
        }
    }

    fn check_processes(&mut self) {
        for crash in &self.history.crashes {
            let text = format!(
                "Node {} failed after {} ({}).",
                crash.node,
                seconds(crash.at),
                crash.status
            );
            self.violations.add(rule::CRASH, text, &[]);
        }
        let application = self.history.application.as_ref();
        match application.map(|it| (it.exit_code, it.connections)) {
            None | Some((Some(0), 1..)) => {}
            Some((None, _)) => self.doubts.push("The application was stopped before it finished.".to_owned()),
            Some((Some(code), 0)) => self.doubts.push(format!(
                "The application exited with code {code} and never connected to the cluster. Check its \
                 output, and that it uses the endpoint in AWS_ENDPOINT_URL."
            )),
            Some((Some(code), _)) => {
                self.violations.add(rule::APPLICATION, format!("The application exited with code {code}."), &[]);
            }
        }
    }

    fn check_coverage(&mut self) {
        let unrecovered = self
            .history
            .faults
            .iter()
            .find(|fault| fault.recovered.is_none());
        if let Some(fault) = unrecovered.filter(|_| self.history.run.seed.is_none()) {
            self.doubts.push(format!(
                "The fault \"{}\" may still be in effect. Check the cluster with `squorum status`.",
                fault.name
            ));
        }
        if !self.history.is_drained {
            self.doubts.push(
                "The queues were not drained when the history ends, so loss was not checked."
                    .to_owned(),
            );
        }
        if self.impacts.is_empty() {
            self.doubts.push("No fault was injected.".to_owned());
        }
        for (queue, account) in Queue::ALL.iter().zip(&self.accounts) {
            if account.acknowledged < MESSAGES_MIN {
                let messages = count(account.acknowledged, "message");
                self.doubts.push(format!(
                    "The {queue} acknowledged only {messages}, and {MESSAGES_MIN} are required."
                ));
            }
        }
    }
}
