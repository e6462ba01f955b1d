//! Executes one run: opens the queue, starts the producers and consumers, takes the measurement and
//! waits for outstanding messages.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use tokio::task::{JoinHandle, spawn_local};

use crate::arguments::Mode;
use crate::backend::{Backend, Receiver, Sender};
use crate::backlog::Backlog;
use crate::consumer::consume;
use crate::error::Error;
use crate::interrupt::Interrupt;
use crate::ledger::{Ledger, LedgerOptions};
use crate::measurement::{Errors, Measurement, Snapshot};
use crate::pacer::Pacer;
use crate::producer::produce;
use crate::progress::Progress;
use crate::report::Report;
use crate::tag_generator::TagGenerator;
use crate::timeline::Timeline;
use crate::workload::Workload;

const TICK: Duration = Duration::from_millis(10);
/// How long consumers may keep receiving after the run has ended, if the queue still isn't empty.
const LAST_RECEIVES_MAX: Duration = Duration::from_secs(2);

/// State shared by the producers and consumers of a run, which all execute on the same thread.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) workload: Workload,
    pub(crate) queue: String,
    pub(crate) started: Instant,
    pub(crate) ledger: RefCell<Ledger>,
    pub(crate) measurement: RefCell<Measurement>,
    pub(crate) errors: RefCell<Errors>,
    pub(crate) backlog: Backlog,
    /// The pacer for `--rate`, or `None` to send as fast as possible.
    pub(crate) pacer: Option<Pacer>,
    pub(crate) interrupt: Interrupt,
    /// The time of the last successful send.
    pub(crate) last_accepted: Cell<Instant>,
    pub(crate) last_receive: Cell<Instant>,
    pub(crate) last_failed_receive: Cell<Instant>,
    pub(crate) last_delete: Cell<Instant>,
    /// Number of receives in progress.
    pub(crate) receiving: Cell<u64>,
    /// Whether a message that no benchmark has sent was received.
    pub(crate) is_queue_in_use: Cell<bool>,
    stop_producers: Cell<bool>,
    /// The time at which the consumers were asked to stop.
    consumers_end_at: Cell<Option<Instant>>,
}

/// The measured part of a run.
#[derive(Debug)]
pub(crate) struct Window {
    pub(crate) start: Snapshot,
    pub(crate) end: Snapshot,
    pub(crate) measurement: Measurement,
    pub(crate) timeline: Option<Timeline>,
}

impl Shared {
    pub(crate) fn producers_stopped(&self) -> bool {
        self.stop_producers.get()
    }

    /// Returns `true` if consumers should stop as soon as the queue appears to be empty.
    pub(crate) fn consumers_stopped(&self) -> bool {
        self.consumers_end_at.get().is_some()
    }

    /// Returns `true` if the consumers have run out of time and must stop without emptying the
    /// queue.
    ///
    /// A queue given with `--queue` may also hold messages that this run did not send, so we can't
    /// rely on it ever becoming empty.
    pub(crate) fn consumers_overdue(&self) -> bool {
        let end_at = self.consumers_end_at.get();
        end_at.is_some_and(|end_at| end_at.elapsed() > LAST_RECEIVES_MAX)
    }

    pub(crate) fn stop_sending(&self) {
        self.stop_producers.set(true);
        self.backlog.close();
        if let Some(pacer) = &self.pacer {
            pacer.close();
        }
    }

    /// Ends the run at once, because an application uses the queue.
    pub(crate) fn abandon_queue(&self) {
        self.is_queue_in_use.set(true);
        self.stop_sending();
        self.interrupt.add(2);
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::take(&self.ledger.borrow(), &self.workload.server_pids)
    }

    /// Ends the measurement that began at `start` and returns its results. Latencies recorded after
    /// this call are not included.
    fn window_since(&self, start: Snapshot) -> Window {
        Window {
            start,
            end: self.snapshot(),
            measurement: self.measurement.take(),
            timeline: None,
        }
    }

    fn is_idle(&self, since: Instant) -> bool {
        let since_message = self.last_receive.get().max(since).elapsed();
        let since_failure = self.last_failed_receive.get().elapsed();
        self.workload.is_idle(since_message, since_failure)
    }
}

/// Opens the queue, runs the workload and returns the report. A temporary queue is deleted
/// afterwards.
pub(crate) async fn run<B: Backend>(workload: Workload) -> Result<Report, Error> {
    let run_id = new_run_id();
    let queue = workload.queue_name(run_id);
    let backend = B::open(&workload, &queue).await?;
    let (mut senders, mut receivers) = (Vec::new(), Vec::new());
    for number in 0..workload.producers {
        senders.push(backend.sender(&workload, number).await?);
    }
    for number in 0..workload.consumers {
        receivers.push(backend.receiver(&workload, number).await?);
    }
    let shared = Rc::new(share(workload, queue, run_id)?);
    let listener = spawn_local({
        let shared = shared.clone();
        async move { shared.interrupt.listen().await }
    });
    let progress = Progress::start(&shared);
    let window = load(&shared, run_id, senders, receivers).await;
    progress.finish();
    listener.abort();
    if shared.is_queue_in_use.get() {
        let ledger = shared.ledger.borrow();
        return Err(Error::Abandoned(
            shared.queue.clone(),
            ledger.outstanding_count,
        ));
    }
    let closed = match shared.workload.uses_temporary_queue() {
        true => backend.delete_queue().await,
        false => Ok(()),
    };
    let window = window?;
    closed?;
    Ok(Report::new(&shared, &window))
}

fn share(workload: Workload, queue: String, run_id: u32) -> Result<Shared, Error> {
    let ledger = Ledger::new(LedgerOptions {
        own_run: (!workload.drains_existing_messages()).then_some(run_id),
        sends_only: workload.consumers == 0,
        is_fifo: workload.is_fifo(),
        size: workload.size,
        visibility_timeout: workload.visibility_timeout,
    });
    let pacer = match workload.rate.filter(|_| workload.mode != Mode::Drain) {
        None => None,
        Some(rate) => Some(Pacer::start(rate / workload.batch as f64).map_err(Error::Pacer)?),
    };
    let now = Instant::now();
    Ok(Shared {
        queue,
        started: now,
        ledger: RefCell::new(ledger),
        measurement: RefCell::default(),
        errors: RefCell::new(Errors::default()),
        backlog: Backlog::new(workload.is_pipeline().then_some(workload.backlog_max)),
        pacer,
        interrupt: Interrupt::default(),
        last_accepted: Cell::new(now),
        last_receive: Cell::new(now),
        last_failed_receive: Cell::new(now),
        last_delete: Cell::new(now),
        receiving: Cell::new(0),
        is_queue_in_use: Cell::new(false),
        stop_producers: Cell::new(false),
        consumers_end_at: Cell::new(None),
        workload,
    })
}

async fn load(
    shared: &Rc<Shared>,
    run_id: u32,
    senders: Vec<impl Sender + 'static>,
    receivers: Vec<impl Receiver + 'static>,
) -> Result<Window, Error> {
    let start = shared.snapshot();
    let producers = spawn_producers(shared, run_id, senders);
    match shared.workload.mode {
        Mode::Drain => {
            join_unless_interrupted(shared, producers).await?;
            drain(shared, receivers).await
        }
        _ if shared.workload.messages.is_some() => {
            let consumers = spawn_consumers(shared, receivers);
            join_unless_interrupted(shared, producers).await?;
            wait_until_consumed(shared).await;
            let window = shared.window_since(start);
            stop_consumers(shared, consumers).await?;
            Ok(window)
        }
        _ => {
            let consumers = spawn_consumers(shared, receivers);
            let window = measure(shared).await;
            shared.stop_sending();
            join(producers).await?;
            wait_until_consumed(shared).await;
            stop_consumers(shared, consumers).await?;
            Ok(window)
        }
    }
}

fn spawn_producers(
    shared: &Rc<Shared>,
    run_id: u32,
    senders: Vec<impl Sender + 'static>,
) -> Vec<JoinHandle<()>> {
    let workload = &shared.workload;
    let (producers, groups) = (workload.producers, workload.groups);
    let generator = |index| {
        TagGenerator::new(
            run_id,
            index,
            producers,
            groups,
            workload.messages_to_send(),
        )
    };
    (0..producers)
        .zip(senders)
        .map(|(index, sender)| spawn_local(produce(shared.clone(), sender, generator(index))))
        .collect()
}

fn spawn_consumers(
    shared: &Rc<Shared>,
    receivers: Vec<impl Receiver + 'static>,
) -> Vec<JoinHandle<()>> {
    receivers
        .into_iter()
        .map(|receiver| spawn_local(consume(shared.clone(), receiver)))
        .collect()
}

async fn measure(shared: &Shared) -> Window {
    let workload = &shared.workload;
    shared
        .interrupt
        .or(tokio::time::sleep(workload.warm_up))
        .await;
    shared.measurement.take();
    let start = shared.snapshot();
    let mut timeline = workload.timeline.map(Timeline::new);
    let recording = async {
        match &mut timeline {
            Some(timeline) => timeline.record(shared).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        _ = shared.interrupt.or(tokio::time::sleep(workload.duration)) => {}
        () = recording => {}
    }
    Window {
        timeline,
        ..shared.window_since(start)
    }
}

/// Drains the queue. The measurement window extends from the first receive to the last delete.
async fn drain(
    shared: &Rc<Shared>,
    receivers: Vec<impl Receiver + 'static>,
) -> Result<Window, Error> {
    shared.measurement.take();
    let start = shared.snapshot();
    let consumers = spawn_consumers(shared, receivers);
    match shared
        .workload
        .messages
        .filter(|_| shared.workload.drains_existing_messages())
    {
        Some(expected) => {
            wait_until(shared, || shared.ledger.borrow().deleted_count >= expected).await;
        }
        None if shared.workload.drains_existing_messages() => {
            wait_until(shared, || false).await;
        }
        None => wait_until_consumed(shared).await,
    }
    let mut window = shared.window_since(start);
    window.end.at = shared.last_delete.get().max(window.start.at);
    stop_consumers(shared, consumers).await?;
    Ok(window)
}

/// Waits until every acknowledged message has been deleted or the idle timeout expires.
async fn wait_until_consumed(shared: &Shared) {
    if shared.workload.consumers > 0 {
        wait_until(shared, || shared.ledger.borrow().outstanding_count == 0).await;
    }
}

async fn wait_until(shared: &Shared, is_reached: impl Fn() -> bool) {
    let began = Instant::now();
    // Normally, the first Ctrl-C ends the measurement, and it takes a second Ctrl-C to stop waiting
    // for outstanding messages. In drain mode, the measurement consists of waiting for those
    // messages, so we stop at the first Ctrl-C.
    let interrupts_max = if shared.workload.mode == Mode::Drain {
        1
    } else {
        2
    };
    while !is_reached() && !shared.is_idle(began) && shared.interrupt.count() < interrupts_max {
        tokio::time::sleep(TICK).await;
    }
}

async fn join_unless_interrupted(
    shared: &Shared,
    mut tasks: Vec<JoinHandle<()>>,
) -> Result<(), Error> {
    let joined = shared.interrupt.or(join_each(&mut tasks)).await;
    shared.stop_sending();
    match joined {
        Some(joined) => joined,
        None => join(tasks).await,
    }
}

async fn join(mut tasks: Vec<JoinHandle<()>>) -> Result<(), Error> {
    join_each(&mut tasks).await
}

async fn join_each(tasks: &mut Vec<JoinHandle<()>>) -> Result<(), Error> {
    while let Some(task) = tasks.last_mut() {
        let joined = task.await;
        tasks.pop();
        joined.map_err(|error| Error::Task(error.to_string()))?;
    }
    Ok(())
}

async fn stop_consumers(shared: &Shared, consumers: Vec<JoinHandle<()>>) -> Result<(), Error> {
    shared
        .interrupt
        .or(tokio::time::sleep(shared.workload.linger))
        .await;
    shared.consumers_end_at.set(Some(Instant::now()));
    join(consumers).await
}

fn new_run_id() -> u32 {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    now.subsec_nanos() ^ now.as_secs() as u32 ^ std::process::id().rotate_left(16)
}
