//! The account of what a migration copied and moved, which is also its JSON output.

use std::collections::BTreeMap;

use serde::Serialize;
use squorum_client::output::count;
use squorum_client::table;
use squorum_resources::{Action, Change};
use squorum_types::printable::line;

use crate::arguments::MigrateArguments;
use crate::error::QueueError;
use crate::queue::{Counts, Queue};

/// Maximum number of rejected messages that the text output lists for each queue.
const REJECTED_SHOWN_MAX: usize = 10;

#[derive(Debug, Serialize)]
pub(crate) struct Report {
    /// Whether everything that was requested has been done.
    pub(crate) complete: bool,
    pub(crate) dry_run: bool,
    moved: u64,
    pub(crate) changes: Vec<Change>,
    queues: Vec<QueueReport>,
    pub(crate) warnings: Vec<String>,
    #[serde(skip)]
    definitions_only: bool,
}

#[derive(Debug, Serialize)]
pub(crate) struct QueueReport {
    pub(crate) name: String,
    source_url: String,
    target_url: Option<String>,
    pub(crate) state: State,
    /// Number of messages that the target acknowledged and the source deleted.
    pub(crate) moved: u64,
    /// Total size of the bodies of those messages.
    pub(crate) moved_bytes: u64,
    /// Number of messages that the target acknowledged, but that the source did not delete.
    pub(crate) not_deleted: u64,
    /// The target's reason for each message that it rejected, by the message's ID at the source.
    pub(crate) rejected: BTreeMap<String, String>,
    pub(crate) remaining: Counts,
    pub(crate) error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    /// No attempt has been made to move the messages.
    Pending,
    Empty,
    /// The target rejected some messages.
    Blocked,
    /// A signal or the timeout stopped the command.
    Stopped,
    Failed,
}

impl QueueReport {
    pub(crate) fn new(
        name: &str,
        source: &Queue,
        target: Option<&Queue>,
        remaining: Counts,
    ) -> QueueReport {
        QueueReport {
            name: name.to_owned(),
            source_url: source.url.clone(),
            target_url: target.map(|it| it.url.clone()),
            state: State::Pending,
            moved: 0,
            moved_bytes: 0,
            not_deleted: 0,
            rejected: BTreeMap::new(),
            remaining,
            error: None,
        }
    }

    /// Returns the number of messages that were moved or rejected.
    pub(crate) fn handled(&self) -> u64 {
        self.moved + self.rejected.len() as u64
    }

    /// Marks the queue as failed. If it has failed before, the first error is kept.
    pub(crate) fn fail(&mut self, error: &QueueError) {
        self.state = State::Failed;
        self.error.get_or_insert_with(|| error.to_string());
    }

    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::from_iter(self.error.clone());
        let rejected = self.rejected.iter().take(REJECTED_SHOWN_MAX);
        problems.extend(
            rejected.map(|(id, reason)| format!("the target rejected message {id}: {reason}")),
        );
        if self.rejected.len() > REJECTED_SHOWN_MAX {
            problems.push(format!(
                "the target rejected {} messages in total",
                self.rejected.len()
            ));
        }
        if self.not_deleted > 0 {
            let messages = count(self.not_deleted as usize, "message");
            problems.push(format!(
                "the source did not delete {messages}, so the target may get duplicates"
            ));
        }
        Vec::from_iter(problems.iter().map(|it| format!("{}: {it}", self.name)))
    }
}

impl Report {
    pub(crate) fn new(arguments: &MigrateArguments, warnings: Vec<String>) -> Report {
        Report {
            complete: true,
            dry_run: arguments.dry_run,
            moved: 0,
            changes: Vec::new(),
            queues: Vec::new(),
            warnings,
            definitions_only: arguments.definitions_only,
        }
    }

    pub(crate) fn add(&mut self, queue: QueueReport) {
        self.complete &= matches!(queue.state, State::Pending | State::Empty);
        self.moved += queue.moved;
        self.queues.push(queue);
    }

    pub(crate) fn text(&self) -> String {
        let changes = self.changes.iter().map(|change| self.describe(change));
        let problems = self.queues.iter().flat_map(QueueReport::problems);
        let warnings = self.warnings.iter().cloned().chain(problems);
        let warnings = warnings.map(|it| format!("Warning: {it}"));
        let sections = [
            escaped(changes),
            self.table(),
            escaped(warnings),
            self.conclusion(),
        ];
        Vec::from_iter(sections.into_iter().filter(|it| !it.is_empty())).join("\n")
    }

    fn describe(&self, change: &Change) -> String {
        let (kind, name) = (change.kind, &change.name);
        let settings = Vec::from_iter(change.differences.iter().map(|it| it.setting)).join(", ");
        match (change.action, self.dry_run) {
            (Action::Create, false) => format!("Created {kind} {name}"),
            (Action::Create, true) => format!("Would create {kind} {name}"),
            (Action::Update, false) => format!("Updated {kind} {name}: {settings}"),
            (Action::Update, true) => format!("Would update {kind} {name}: {settings}"),
            (Action::Confirm, _) => unreachable!("a migration requests no confirmations"),
        }
    }

    fn table(&self) -> String {
        if self.queues.is_empty() {
            return String::new();
        }
        let mut rows = table::plain(&["QUEUE", "MOVED", "REMAINING", "STATE", "NEW URL"]);
        for queue in &self.queues {
            rows.add_row([
                line(&queue.name).into_owned(),
                queue.moved.to_string(),
                queue.remaining.total().to_string(),
                format!("{:?}", queue.state).to_lowercase(),
                line(queue.target_url.as_deref().unwrap_or("-")).into_owned(),
            ]);
        }
        table::text(&rows)
    }

    fn conclusion(&self) -> String {
        let totals = self.queues.iter().map(|it| it.remaining.total());
        let remaining = count(totals.fold(0, u64::saturating_add) as usize, "message");
        let moved = count(self.moved as usize, "message");
        if self.queues.is_empty() {
            "The source has no queues. If you expected some, check the account and --from-region."
                .to_owned()
        } else if self.dry_run {
            format!("Dry run: nothing was changed. The source has {remaining}.")
        } else if self.definitions_only {
            format!("Copied the definitions. The source still has {remaining}.")
        } else if self.complete {
            format!(
                "Moved {moved}. These queues are empty at the source, so FIFO producers can now switch."
            )
        } else {
            // The counters of a failed queue may be out of date.
            let has_failed = self.queues.iter().any(|it| it.state == State::Failed);
            let rest = match has_failed && self.queues.iter().all(|it| it.remaining.total() == 0) {
                true => "may still have messages".to_owned(),
                false => format!("still has {remaining}"),
            };
            format!(
                "Incomplete: moved {moved}, and the source {rest}. Run the command again to continue."
            )
        }
    }
}

fn escaped(lines: impl Iterator<Item = String>) -> String {
    lines.fold(String::new(), |text, it| text + &line(&it) + "\n")
}
