//! Runs the steps of a migration in order.

use std::collections::BTreeMap;
use std::future::pending;
use std::time::Duration;

use futures::future::join_all;
use squorum_client::aws::{Client, ClientOptions};
use squorum_client::reference::{Kind, Reference};
use squorum_resources::queue_urls;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::sleep;

use crate::arguments::{MigrateArguments, aws_region};
use crate::drain::Drain;
use crate::error::{MigrateError, Side};
use crate::progress::Progress;
use crate::queue::Queue;
use crate::report::{QueueReport, Report, State};
use crate::transfer::Transfer;
use crate::{definitions, order, same_cluster};

type Queues = BTreeMap<String, Queue>;

pub(crate) async fn run(arguments: &MigrateArguments) -> Result<Report, MigrateError> {
    let to = arguments.target()?;
    if arguments.from == to.sqs && arguments.source().region == to.region {
        return Err(MigrateError::SameCluster);
    }
    let source = connect(Side::Source, arguments.source()).await?;
    let target = connect(Side::Target, to).await?;
    let export = definitions::read(&source, arguments).await?;
    let mut report = Report::new(arguments, export.warnings);
    // A source without any resources usually means a wrong account or region.
    report.complete = !export.resources.queues.is_empty() || !export.resources.topics.is_empty();
    let mut sources = list(Side::Source, &source).await?;
    sources.retain(|name, _| export.resources.queues.contains_key(name) && arguments.selects(name));
    check_selected(arguments, &sources)?;
    let mut targets = list(Side::Target, &target).await?;
    check_distinct(&sources, &targets, &mut report).await?;
    if !arguments.messages_only {
        report.changes = definitions::copy(&target, &export.resources, arguments.dry_run).await?;
        targets = list(Side::Target, &target).await?;
    }
    let moves_messages = !arguments.dry_run && !arguments.definitions_only;
    let mut transfers = BTreeMap::new();
    for (name, source) in &sources {
        let target = targets.remove(name);
        let queue = QueueReport::new(name, source, target.as_ref(), source.counts().await?);
        match target {
            Some(target) if moves_messages => {
                transfers.insert(name.as_str(), Transfer::new(source.clone(), target, queue));
            }
            None if moves_messages || arguments.messages_only => {
                return Err(MigrateError::MissingAtTarget(name.clone()));
            }
            _ => report.add(queue),
        }
    }
    let dead_letter_queue = |name: &str| export.resources.queues[name].text("dead-letter-queue");
    let stages = order::stages(
        transfers
            .keys()
            .map(|it| (*it, dead_letter_queue(it)))
            .collect(),
    );
    let stages = stages
        .iter()
        .map(|stage| Vec::from_iter(stage.iter().map(|it| &transfers[it])));
    Box::pin(move_messages(arguments, &Vec::from_iter(stages))).await?;
    for transfer in transfers.into_values() {
        report.add(transfer.report.into_inner());
    }
    Ok(report)
}

async fn connect(side: Side, options: ClientOptions) -> Result<Client, MigrateError> {
    let client = Box::pin(Client::connect(options)).await;
    client.map_err(|error| MigrateError::Connect(side, error))
}

async fn list(side: Side, client: &Client) -> Result<Queues, MigrateError> {
    let urls = queue_urls(client).await;
    let urls = urls.map_err(|error| MigrateError::Read(side, error))?;
    let queue = |url| Queue {
        client: client.clone(),
        side,
        url,
    };
    Ok(urls
        .into_iter()
        .map(|(name, url)| (name, queue(url)))
        .collect())
}

/// Fails if `--queue` names a queue in another cluster, account or region than that of the source.
fn check_selected(arguments: &MigrateArguments, sources: &Queues) -> Result<(), MigrateError> {
    let region = arguments.source().region;
    for queue in &arguments.queues {
        let url = sources.get(&queue.name).map(|it| it.url.as_str());
        let listed = url.and_then(|url| Reference::parse(Kind::Queue, url).ok());
        let (found, listed_origin) = listed.map_or((None, None), |it| (it.account, it.origin));
        let from = &arguments.from;
        if let Some(origin) = queue.origin.as_ref().filter(|it| *it != from)
            && queue.origin != listed_origin
            && aws_region(origin).and(aws_region(from)).is_none()
        {
            return Err(MigrateError::OtherSource(
                origin.to_string(),
                from.to_string(),
            ));
        }
        let is_other_account = found
            .zip(queue.account.as_ref())
            .is_some_and(|(a, b)| a != *b);
        if is_other_account || (queue.region.is_some() && queue.region != region) {
            return Err(MigrateError::OtherScope(queue.name.clone()));
        }
    }
    Ok(())
}

/// If both URLs lead to the same queues, then any queue shows it, so only the first is checked.
async fn check_distinct(
    sources: &Queues,
    targets: &Queues,
    report: &mut Report,
) -> Result<(), MigrateError> {
    let mut pairs = sources
        .iter()
        .filter_map(|(name, source)| Some((source, targets.get(name)?)));
    let Some((source, target)) = pairs.next() else {
        return Ok(());
    };
    if !same_cluster::look_alike(source, target).await? {
        return Ok(());
    }
    if report.dry_run {
        let warning =
            "--from and --to may refer to the same cluster, which a dry run cannot verify";
        report.warnings.push(warning.to_owned());
        return Ok(());
    }
    same_cluster::check_distinct(source, target).await
}

/// Drains the stages until the source is empty, a signal arrives or the timeout expires.
async fn move_messages(
    arguments: &MigrateArguments,
    stages: &[Vec<&Transfer>],
) -> Result<(), MigrateError> {
    if stages.is_empty() {
        return Ok(());
    }
    let listen = |kind| signal(kind).map_err(MigrateError::Start);
    let mut signals = [
        listen(SignalKind::interrupt())?,
        listen(SignalKind::terminate())?,
    ];
    let progress = Progress::start(arguments.quiet_period);
    for queue in stages.iter().flatten() {
        progress.update(&queue.report.borrow());
    }
    let drain = Drain::new(arguments, &progress);
    let stopping = async {
        let timeout = arguments
            .timeout
            .map_or(Duration::MAX, |it| Duration::from_secs(it.into()));
        tokio::select! {
            () = next_signal(&mut signals) => {}
            () = sleep(timeout) => {}
        }
        drain.stop();
        progress.note("stopping after the messages that are being moved");
        pending::<()>().await;
    };
    tokio::select! {
        () = Box::pin(drain_stages(&drain, stages)) => {}
        () = stopping => {}
    }
    Ok(())
}

async fn next_signal([interrupt, terminate]: &mut [Signal; 2]) {
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
}

/// A producer may send to a queue that is already finished while the others are being drained. In
/// that case, another pass begins.
async fn drain_stages(drain: &Drain<'_>, stages: &[Vec<&Transfer>]) {
    let state = |queue: &Transfer| queue.report.borrow().state;
    loop {
        for stage in stages {
            let queues = stage
                .iter()
                .filter(|it| matches!(state(it), State::Pending | State::Empty));
            join_all(queues.map(|queue| Box::pin(drain.run(queue)))).await;
        }
        let recount = async |queue: &Transfer| match drain.count(queue).await {
            Ok(counts) => counts.total() > 0 && state(queue) == State::Empty,
            Err(error) => {
                queue.report.borrow_mut().fail(&error);
                false
            }
        };
        let refilled = join_all(stages.iter().flatten().map(|queue| recount(queue))).await;
        if !refilled.contains(&true) {
            return;
        }
    }
}
