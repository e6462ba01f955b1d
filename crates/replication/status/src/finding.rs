//! One entry in the list of problems and notices.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::catalog::findings::{FindingKind, Severity};

/// A problem or an ongoing change that an operator should be aware of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// A stable identifier for the kind of finding. Scripts should check this field rather than the
    /// descriptive text.
    // This is a string so that codes from newer nodes are preserved.
    pub code: String,
    /// The urgency of the finding.
    pub severity: Severity,
    /// A one-line summary of the problem, with no final period.
    pub what: String,
    /// The cause or the consequences of the problem, in complete sentences.
    pub why: String,
    /// The recommended action, in complete sentences.
    pub next_step: String,
}

impl Finding {
    /// Creates a finding with the lowest severity that its kind can have.
    pub fn new(
        kind: FindingKind,
        what: impl Into<String>,
        why: impl Into<String>,
        next_step: impl Into<String>,
    ) -> Finding {
        Finding {
            code: kind.code().to_owned(),
            severity: kind.severities()[0],
            what: what.into(),
            why: why.into(),
            next_step: next_step.into(),
        }
    }

    /// If `condition` is `true`, raises the severity to the highest level that is allowed for this
    /// kind of finding.
    #[must_use]
    pub fn escalate_if(mut self, condition: bool) -> Finding {
        let highest = self.kind().and_then(|kind| kind.severities().last());
        if condition && let Some(highest) = highest {
            self.severity = *highest;
        }
        self
    }

    /// Returns the kind of the finding, or `None` if its code is unknown to this version.
    pub fn kind(&self) -> Option<FindingKind> {
        FindingKind::from_code(&self.code)
    }
}
