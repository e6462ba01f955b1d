//! `squorum apply`.

use std::cell::RefCell;
use std::mem::take;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};

use clap::Args;
use serde_json::{Value, json};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, OutputArguments, complain, count, report_error};
use squorum_client::progress::Progress;
use squorum_client::signals::on_stop;
use squorum_types::printable::line;

use super::{Connection, fail, print};
use crate::apply::{ApplyError, Target, UNCHECKED, Undeclared};
use crate::file::{self, FileError};
use crate::model::{Kind, Resources, is_empty};
use crate::plan::{self, Action, Change, Difference, short_lived_pairings};
use crate::remote::CONCURRENT_REQUESTS;
use crate::scope::Scope;

const ERROR_STATUS: u8 = 2;
/// The number of changes and removals that have been made.
static DONE: AtomicUsize = AtomicUsize::new(0);

type Failure = Box<dyn std::error::Error>;

#[derive(Debug, Args)]
#[group(id = "apply")]
pub struct Arguments {
    /// Resources file in TOML or JSON, or - for standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Show the changes without making them
    #[arg(long)]
    dry_run: bool,

    /// Like --dry-run, but exit with status 1 if the endpoint differs from the file
    #[arg(long)]
    check: bool,

    /// Only check the file for mistakes, without contacting an endpoint
    #[arg(long, conflicts_with_all = ["dry_run", "check", "prune"])]
    validate: bool,

    /// Also delete the resources that have left the file, and remove the settings, policies,
    /// subscriptions and mappings of declared resources that the file does not state
    #[arg(long)]
    prune: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(flatten)]
    connection: Connection,
}

/// The findings of the command. After an error, it holds only what was done.
#[derive(Default)]
struct Outcome {
    scope: Option<Scope>,
    changes: Vec<Change>,
    undeclared: Vec<Undeclared>,
    unchanged: usize,
    /// The words that follow "this would", if something would be lost.
    loss: Option<String>,
    warnings: Vec<String>,
}

pub(super) async fn run(mut arguments: Arguments) -> ExitCode {
    arguments.dry_run |= arguments.check;
    let mut outcome = Outcome::default();
    let error = Box::pin(arguments.apply(&mut outcome)).await.err();
    let printed = match arguments.format.output {
        Output::Json => print(&format!("{:#}", arguments.json(&outcome, error.as_ref()))),
        Output::Text => {
            for warning in &outcome.warnings {
                complain(format!("squorum: warning: {}", line(warning)));
            }
            let summary = error.is_none().then(|| arguments.summary(&outcome));
            print(&(arguments.list(&outcome) + &summary.unwrap_or_default()))
        }
    };
    let differs = !separate(&outcome.changes).0.is_empty() || !outcome.undeclared.is_empty();
    if error.inspect(|it| report_error(it)).is_some() || printed != ExitCode::SUCCESS {
        ERROR_STATUS.into()
    } else if arguments.check && differs {
        fail("the endpoint differs from the file")
    } else {
        ExitCode::SUCCESS
    }
}

impl Arguments {
    async fn apply(&self, outcome: &mut Outcome) -> Result<(), Failure> {
        on_stop(|code| {
            let done = count(DONE.load(Ordering::Relaxed), "change");
            report_error(format!(
                "interrupted after {done}, and up to {CONCURRENT_REQUESTS} more may have been made; apply the file again to continue"
            ));
            std::process::exit(code.into());
        })?;
        let resources = file::load(&self.file)?;
        if self.validate {
            for pairing in short_lived_pairings(&plan::items(&resources), &Scope::unknown()) {
                let note = "; this is refused unless the pairing already exists";
                outcome.warnings.push(pairing.problem + note);
            }
            return Ok(());
        }
        let mut target;
        (target, *outcome) = Box::pin(self.plan(&resources)).await?;
        if self.dry_run {
            return Ok(());
        }
        let (changes, undeclared) = (take(&mut outcome.changes), take(&mut outcome.undeclared));
        let loss = || Ok(outcome.loss.clone());
        self.confirm.ask(&self.connection.common, "yes", loss)?;
        let total = changes.len() + if self.prune { undeclared.len() } else { 0 };
        let (progress, made) = (
            RefCell::new(Progress::counting("Made", "changes")),
            RefCell::new(Vec::new()),
        );
        let record = |change: Option<&Change>| {
            made.borrow_mut().extend(change.cloned());
            let done = DONE.fetch_add(1, Ordering::Relaxed) + 1;
            progress.borrow_mut().set(done as u64, Some(total as u64));
        };
        // A confirmation request that fails must not keep access from being revoked.
        let (changes, requests) =
            changes.split_at(changes.partition_point(|it| it.action != Action::Confirm));
        let result = Box::pin(async {
            target.make_all(changes, |it| record(Some(it))).await?;
            for it in undeclared {
                if self.prune {
                    let pruned = Box::pin(target.prune(&it)).await;
                    pruned.map_err(|error| {
                        format!("cannot apply {} {}: {error}", it.kind, line(&it.name))
                    })?;
                    record(None);
                }
                outcome.undeclared.push(it);
            }
            Ok::<_, Failure>(target.make_all(requests, |it| record(Some(it))).await?)
        })
        .await;
        outcome.changes = made.into_inner();
        outcome
            .changes
            .sort_by_key(|it| (it.action == Action::Confirm, it.item));
        result.map_err(|error| format!("{error}\nThe remaining changes were not made. Fix the cause and apply the file again."))?;
        if outcome.changes.iter().any(may_grant) {
            (target.check_roles(&self.connection.common, &outcome.changes))
                .map_err(|problem| format!("the file was applied, but {problem}"))?;
        }
        outcome.scope = target.scope;
        Ok(())
    }

    /// Makes every check, and changes nothing.
    async fn plan(&self, resources: &Resources) -> Result<(Target, Outcome), Failure> {
        let client = self.connection.open(resources.region.as_ref()).await?;
        let mut outcome = Outcome::default();
        let mut target = Box::pin(Target::load(&client, resources, None, true)).await;
        // Creating and updating resources needs fewer permissions than comparing all their settings.
        if let Err(failure) = &target
            && failure.error.is_denied()
            && !self.check
            && !self.prune
        {
            outcome.warnings.push(format!("{UNCHECKED} {failure}"));
            target = Box::pin(Target::read(&client, resources, None)).await;
        }
        let mut target = target.map_err(ApplyError::Read)?;
        outcome.changes = Box::pin(target.plan(true)).await?;
        for pairing in target.short_lived_pairings() {
            if pairing.is_new {
                return Err(format!("{}; nothing was changed", pairing.problem).into());
            }
            outcome.warnings.push(pairing.problem);
        }
        let mut losses = Vec::new();
        for change in &outcome.changes {
            let archives = |it: &Difference| it.setting == "archive-policy" && !is_empty(&it.to);
            if change.differences.iter().any(archives) && self.connection.common.admin().is_ok() {
                return Err(format!("cannot apply topic {}: Squorum does not support message archives; nothing was changed", change.name).into());
            }
            losses.extend(Box::pin(target.losses(&self.connection.common, change)).await?);
        }
        if !outcome.changes.iter().any(may_grant) {
            (target.check_roles(&self.connection.common, &outcome.changes))
                .map_err(|problem| format!("{problem}; nothing was changed"))?;
        }
        let undeclared = Box::pin(target.undeclared()).await;
        outcome.undeclared = undeclared.map_err(ApplyError::Read)?;
        let unchecked = target.warnings.iter().find(|it| it.starts_with(UNCHECKED));
        if let Some(warning) = unchecked.filter(|_| self.check && resources.name.is_some()) {
            return Err(warning.clone().into());
        }
        let pruned = outcome.undeclared.iter().filter(|_| self.prune);
        losses.extend(pruned.map(|it| it.loss(&self.connection.common)));
        outcome.loss = (!losses.is_empty()).then(|| line(&losses.join("; ")).into_owned());
        outcome.warnings.append(&mut target.warnings);
        (outcome.scope, outcome.unchanged) =
            (target.scope.clone(), target.unchanged(&outcome.changes));
        Ok((target, outcome))
    }

    fn json(&self, outcome: &Outcome, error: Option<&Failure>) -> Value {
        let (changes, unconfirmed) = separate(&outcome.changes);
        let scope = outcome.scope.as_ref();
        let (account, region) = scope.map(|it| (&it.account, &it.region)).unzip();
        let mut report = json!({
            "dry_run": self.dry_run || self.validate, "prune": self.prune, "account": account, "region": region,
            "changes": changes, "undeclared": outcome.undeclared, "unconfirmed": unconfirmed,
            "unchanged": outcome.unchanged, "warnings": outcome.warnings,
        });
        if let Some(error) = error {
            report["error"] = error.to_string().into();
        }
        if let Some(FileError::Invalid { file, mistakes }) = error.and_then(|it| it.downcast_ref())
        {
            let mistakes = mistakes.iter();
            report["mistakes"] = mistakes
                .map(|it| json!({"file": file, "line": it.line, "message": it.message}))
                .collect();
        }
        report
    }

    fn list(&self, outcome: &Outcome) -> String {
        let mut text = String::new();
        for it in &outcome.changes {
            let (sign, note) = match it.action {
                Action::Create => ('+', ""),
                Action::Update => ('~', ""),
                Action::Confirm => ('!', " is not confirmed and receives no messages"),
            };
            text += &format!("{sign} {} {}{note}\n", it.kind, line(&it.name));
            text += &describe(&it.differences, it.action == Action::Create);
        }
        for it in &outcome.undeclared {
            let sign = if self.prune { '-' } else { '?' };
            let note = match it.messages {
                Some(messages) => format!(
                    "is not in the file, and has {}",
                    count(messages as usize, "message")
                ),
                None if it.differences.is_empty() => "is not in the file".to_owned(),
                None => "has settings that are not in the file".to_owned(),
            };
            text += &format!("{sign} {} {} {note}\n", it.kind, line(&it.name));
            text += &describe(&it.differences, false);
        }
        text
    }

    fn summary(&self, outcome: &Outcome) -> String {
        if self.validate {
            return "The file is valid.".to_owned();
        }
        let number = |action| {
            outcome
                .changes
                .iter()
                .filter(|it| it.action == action)
                .count()
        };
        let [created, updated, unconfirmed] =
            [Action::Create, Action::Update, Action::Confirm].map(number);
        let pruned = match (self.prune, self.dry_run) {
            (false, _) => "not in the file",
            (true, true) => "to prune",
            (true, false) => "pruned",
        };
        let optional = [
            (outcome.undeclared.len(), pruned),
            (unconfirmed, "unconfirmed"),
        ];
        let optional = optional
            .iter()
            .filter(|it| it.0 > 0)
            .map(|(number, what)| format!("{number} {what}, "));
        let rest = format!(
            "{}{} unchanged",
            String::from_iter(optional),
            outcome.unchanged
        );
        let place = outcome
            .scope
            .as_ref()
            .map(|it| format!(" in account {}, region {}", it.account, it.region));
        let place = line(&place.unwrap_or_default()).into_owned();
        let mut text = match self.dry_run {
            true => format!("Dry run{place}: {created} to create, {updated} to update, {rest}.\n"),
            false => format!("Applied{place}: {created} created, {updated} updated, {rest}.\n"),
        };
        text += match (unconfirmed, self.dry_run) {
            (0, _) => "",
            (_, true) => {
                "Applying this file sends the confirmation request of each unconfirmed subscription again.\n"
            }
            (_, false) => {
                "The confirmation request of each unconfirmed subscription was sent again. If you have changed its settings, apply the file again after it is confirmed.\n"
            }
        };
        if !self.prune && !outcome.undeclared.is_empty() {
            text += "Add what is marked with ? to the file, or remove it with --prune.\n";
        }
        if let Some(loss) = outcome
            .loss
            .as_ref()
            .filter(|_| self.dry_run && !self.confirm.yes)
        {
            text += &format!(
                "Applying this file needs confirmation or --yes, because it would {loss}.\n"
            );
        }
        text
    }
}

/// Returns `true` if a change can give a schedule's role a permission that it lacks now.
fn may_grant(change: &Change) -> bool {
    change.kind == Kind::Role || change.differences.iter().any(|it| it.setting == "policy")
}

/// Returns the changes to resources, and the names of the unconfirmed subscriptions. The JSON lists
/// them separately, because programs expect every change to be `create` or `update`.
fn separate(changes: &[Change]) -> (Vec<&Change>, Vec<&str>) {
    let (unconfirmed, changes): (Vec<_>, _) =
        changes.iter().partition(|it| it.action == Action::Confirm);
    (
        changes,
        unconfirmed.into_iter().map(|it| it.name.as_str()).collect(),
    )
}

fn describe(differences: &[Difference], is_new: bool) -> String {
    let show = |value: &Value| {
        if is_empty(value) {
            "(none)".to_owned()
        } else {
            value.to_string()
        }
    };
    let lines = differences.iter().map(|Difference { setting, from, to }| {
        if is_new {
            format!("    {setting} = {}\n", show(to))
        } else {
            format!("    {setting}: {} => {}\n", show(from), show(to))
        }
    });
    lines.collect()
}
