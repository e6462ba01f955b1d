//! Reports panics in the code under test. Most of them happen in spawned tasks and would otherwise
//! go unnoticed.

use std::panic;

use crate::environment::elapsed_ms;
use crate::oracle::{Rule, Violation};
use crate::{Report, Trace};

/// Installs a panic hook that prints a report and exits the process on the first panic.
///
/// There is no need to simulate how a node would handle the panic, and Tokio cannot continue the
/// simulation after one.
pub fn watch(seed: u64, trace: Trace) {
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        print(info);
        let text = info.to_string().replace('\n', " ");
        let violations = vec![Violation::new(Rule::Assertion, text)];
        let report = Report::new(seed, &trace, elapsed_ms(), violations, Vec::new());
        println!("{report}");
        std::process::exit(1);
    }));
}
