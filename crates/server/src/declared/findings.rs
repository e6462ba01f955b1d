//! Describes the differences between the cluster and the resources file as status findings.

use squorum_node::{Finding, FindingKind};
use squorum_resources::file::FileError;
use squorum_resources::{Action, Change, Pairing, RequestFailed};

use super::{Failures, ResourcesFile, key};

const NAMES_MAX: usize = 5;

/// `is_starting` indicates that endpoints have had no time yet to confirm their subscriptions.
pub(super) fn all(
    file: &ResourcesFile,
    changes: &[Change],
    failures: &Failures,
    pairings: &[Pairing],
    is_starting: bool,
) -> Vec<Finding> {
    let (mut differing, mut rejected, mut missing) = (Vec::new(), Vec::new(), Vec::new());
    for change in changes {
        let name = format!("{} {}", change.kind, change.name);
        let settings = Vec::from_iter(change.differences.iter().map(|it| it.setting));
        match failures.get(&key(change)) {
            _ if change.action == Action::Confirm => {}
            _ if change.action == Action::Update => {
                differing.push(format!("{name} ({})", settings.join(", ")))
            }
            Some(failure) => rejected.push(format!("{name}: {failure}")),
            None => missing.push(name),
        }
    }
    let path = file.path.display();
    let finding = |kind, names: Vec<String>, what: &str, why: &str, next_step: &str| {
        (!names.is_empty())
            .then(|| Finding::new(kind, format!("{what}: {}", list(&names)), why, next_step))
    };
    let findings = [
        finding(
            FindingKind::ResourcesDiffer,
            differing,
            &format!("resources differ from {path}"),
            "A node never changes a resource that exists. If the policy of a subscribed queue differs, its topic may not be allowed to send to it.",
            &format!(
                "Run `squorum apply {path} --dry-run` to see the differences. Then apply the file or update it."
            ),
        ),
        finding(
            FindingKind::ResourcesDiffer,
            missing,
            &format!("resources in {path} do not exist"),
            "They were deleted, or added to the file, after this node started.",
            &format!(
                "Run `squorum apply {path}` to create them, or remove them from the file. Otherwise, the next node that starts creates them."
            ),
        ),
        finding(
            FindingKind::ResourcesDiffer,
            pairings
                .iter()
                .filter(|it| !it.is_new)
                .map(|it| it.problem.clone())
                .collect(),
            "declared queues can lose their dead letters",
            "The retention period of a dead letter counts from when the message was first sent.",
            &format!("Set message-retention-period in {path}, and run `squorum apply {path}`."),
        ),
        finding(
            FindingKind::ResourcesFailed,
            rejected,
            "declared resources cannot be created",
            "Clients that use them get errors. The node keeps trying.",
            &format!("Remove the cause, or correct {path}."),
        ),
        unconfirmed(file, changes, failures).map(|it| it.escalate_if(!is_starting)),
        file.error.as_ref().map(invalid_file),
    ];
    findings.into_iter().flatten().collect()
}

fn unconfirmed(file: &ResourcesFile, changes: &[Change], failures: &Failures) -> Option<Finding> {
    let unconfirmed = changes.iter().filter(|it| it.action == Action::Confirm);
    let names = Vec::from_iter(unconfirmed.map(|it| match failures.get(&key(it)) {
        Some(failure) => format!("{} (cannot send the request: {failure})", it.name),
        None => it.name.clone(),
    }));
    let finding = Finding::new(
        FindingKind::ResourcesUnconfirmed,
        format!("declared subscriptions are not confirmed: {}", list(&names)),
        "They receive no messages until their endpoints answer a confirmation request.",
        format!(
            "Start the endpoints, and run `squorum apply {}` to send the requests again. If an endpoint cannot open the link in the request, set --public-url.",
            file.path.display()
        ),
    );
    (!names.is_empty()).then_some(finding)
}

fn invalid_file(error: &FileError) -> Finding {
    let text = error.to_string();
    Finding::new(
        FindingKind::ResourcesFailed,
        format!(
            "the resources file is no longer valid: {}",
            text.lines().nth(1).unwrap_or(&text)
        ),
        "The node uses the last valid version of the file, and would fail to start with this one.",
        "Correct the file, and check it with `squorum apply FILE --validate`.",
    )
}

pub(super) fn unreadable(failure: &RequestFailed) -> Finding {
    Finding::new(
        FindingKind::ResourcesFailed,
        format!("the declared resources cannot be checked: {failure}"),
        "Some of them may not exist. The node keeps trying.",
        "Run `squorum apply FILE --dry-run` to compare the cluster with the file.",
    )
}

fn list(names: &[String]) -> String {
    let shown = names[..names.len().min(NAMES_MAX)].join("; ");
    match names.len().saturating_sub(NAMES_MAX) {
        0 => shown,
        more => format!("{shown}; and {more} more"),
    }
}
