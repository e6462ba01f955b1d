//! `squorum top`: a live view of the cluster's health and its worst and busiest queues.
//!
//! ```text
//! snapshot   fetches the status and the queues
//! frame      lays out a snapshot as lines, without I/O
//! screen     takes over the terminal and restores it
//! ```

mod frame;
mod screen;
mod snapshot;

use std::io::{self, Read};
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, value_parser};
use squorum_admin_api::queues::Order;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments, is_terminal, print_result};
use squorum_client::signals;
use squorum_types::duration::seconds_within;

use self::screen::Screen;
use self::snapshot::Snapshot;
use crate::resource::defaults;

/// The screen is redrawn this often, so that it follows the size of the terminal.
const REDRAW_INTERVAL: Duration = Duration::from_millis(250);
const EVENTS_MAX: usize = 64;
const CTRL_C: u8 = 3;

const AFTER_HELP: &str = "\
Keys:
  q  Quit
  p  Sort by problem, and then by traffic
  t  Sort by traffic
  s  Sort by size
  a  Sort by the age of the oldest message
  n  Sort by name";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct TopArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    /// Sort order
    #[arg(long, value_enum, default_value_t)]
    order: Order,

    /// Maximum number of queues to show, up to 1,000 [default: as many as fit, or 20]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1_000))]
    limit: Option<u16>,

    /// Time between updates, from 1s to 24h
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = seconds_within(1, 86_400))]
    interval: u32,

    /// Print one frame and exit, as with -o json or when standard output is not a terminal
    #[arg(long)]
    once: bool,
}

enum Event {
    Fetched(Box<Result<Snapshot, RequestError>>),
    Key(u8),
    Stop(u8),
}

pub(crate) fn run(arguments: &TopArguments) -> ExitCode {
    let admin = match arguments.connection.admin() {
        Ok(admin) => admin,
        Err(error) => return print_result(Err(error)),
    };
    let output = arguments.format.output;
    let is_live = !arguments.once && output == Output::Text && is_terminal();
    let limit = arguments.limit.unwrap_or(if is_live { 200 } else { 20 });
    let first =
        defaults::account(admin).and_then(|_| Snapshot::fetch(admin, arguments.order, limit));
    match first {
        Ok(first) if is_live => watch(admin, arguments, limit, first)
            .unwrap_or_else(|error| print_result(Err(format!("cannot use the terminal: {error}")))),
        first => print_result(first.and_then(|snapshot| {
            output.choose(&snapshot, || {
                let lines = frame::lines(&snapshot, None).into_iter();
                lines.map(|line| line.text + "\n").collect()
            })
        })),
    }
}

/// Redraws the screen until the user quits. Requests run on another thread, so that the keys work
/// while a node hangs.
fn watch(
    admin: &AdminClient,
    arguments: &TopArguments,
    limit: u16,
    mut snapshot: Snapshot,
) -> io::Result<ExitCode> {
    let (sender, events) = sync_channel(EVENTS_MAX);
    let (orders, order_changes) = sync_channel(EVENTS_MAX);
    let stop = sender.clone();
    signals::on_stop(move |code| drop(stop.send(Event::Stop(code))))?;
    let mut screen = Screen::enter()?;
    if screen.has_keyboard() {
        let keys = sender.clone();
        thread::Builder::new().spawn(move || read_keys(&keys))?;
    }
    let poller = Poller {
        admin: admin.clone(),
        order: arguments.order,
        limit,
        interval: Duration::from_secs(arguments.interval.into()),
    };
    thread::Builder::new().spawn(move || poller.run(&order_changes, &sender))?;
    let (mut fetched_at, mut failure) = (Instant::now(), None);
    loop {
        let stale = failure.as_ref().map(|error| (error, fetched_at.elapsed()));
        let footer = frame::footer(&snapshot, admin.address());
        screen.draw(&frame::lines(&snapshot, stale), &footer)?;
        match events.recv_timeout(REDRAW_INTERVAL) {
            Ok(Event::Fetched(result)) => match *result {
                Ok(fetched) => (snapshot, fetched_at, failure) = (fetched, Instant::now(), None),
                Err(error) => failure = Some(error),
            },
            Ok(Event::Key(b'q' | b'Q' | CTRL_C)) => return Ok(ExitCode::SUCCESS),
            Ok(Event::Key(key)) => drop(order_of(key).map(|order| orders.try_send(order))),
            Ok(Event::Stop(code)) => return Ok(code.into()),
            Err(_) => {}
        }
    }
}

fn order_of(key: u8) -> Option<Order> {
    Some(match key {
        b'p' => Order::Problem,
        b't' => Order::Traffic,
        b's' => Order::Size,
        b'a' => Order::Age,
        b'n' => Order::Name,
        _ => return None,
    })
}

fn read_keys(events: &SyncSender<Event>) {
    for key in io::stdin().lock().bytes().map_while(Result::ok) {
        if events.send(Event::Key(key)).is_err() {
            return;
        }
    }
}

struct Poller {
    admin: AdminClient,
    order: Order,
    limit: u16,
    interval: Duration,
}

impl Poller {
    /// Fetches a snapshot after every interval and every change of the order.
    fn run(mut self, orders: &Receiver<Order>, events: &SyncSender<Event>) {
        loop {
            match orders.recv_timeout(self.interval) {
                Ok(order) => self.order = orders.try_iter().last().unwrap_or(order),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let snapshot = Snapshot::fetch(&self.admin, self.order, self.limit);
            if events.send(Event::Fetched(Box::new(snapshot))).is_err() {
                return;
            }
        }
    }
}
