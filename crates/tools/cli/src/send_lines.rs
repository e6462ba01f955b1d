//! Sends or publishes the lines of a file in concurrent batches.
//!
//! Each line belongs to one of a few *lanes*, and the lines of a lane are sent in order. A FIFO group
//! stays in one lane. The last line that each lane has sent therefore describes the progress exactly.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use serde_json::Value;
use squorum_client::aws::{CallError, Client};
use squorum_client::batches::{self, Limits};
use squorum_client::output::{Output, count, write};
use squorum_client::progress::Progress;
use squorum_client::{RequestError, signals};
use squorum_types::limits::BATCH_ENTRIES_MAX;

use crate::backoff::Backoff;
use crate::bodies::{Line, Lines};
use crate::connection::Connection;
use crate::outgoing::OutgoingArguments;
use crate::resource::Resource;

const LANES: usize = 32;
/// Limits on the lines that are held in memory.
const PENDING_MAX: usize = 8192;
const PENDING_BYTES_MAX: usize = 16 << 20;

/// The last line that was sent in each lane, a checksum of all sent lines, and the random part of
/// the deduplication IDs.
#[derive(Clone, Debug)]
pub(crate) struct Checkpoint(Box<[u64; LANES + 2]>);
const CHECKSUM: usize = LANES;
const RANDOM: usize = LANES + 1;

impl FromStr for Checkpoint {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Checkpoint, &'static str> {
        let numbers: Option<Vec<u64>> = text.split('-').map(|it| it.parse().ok()).collect();
        let numbers = numbers.and_then(|it| it.try_into().ok());
        numbers
            .map(Checkpoint)
            .ok_or("must be the whole token that the command printed")
    }
}

/// A queue or a topic. `request` sends lines with their deduplication IDs, and returns the response
/// in the format of `SendMessageBatch`. The ID of an entry is the number of its line.
pub(crate) struct Destination<'a, F> {
    pub(crate) connection: &'a Connection,
    pub(crate) resource: &'a Resource,
    pub(crate) output: Output,
    pub(crate) request: F,
}

struct State {
    checkpoint: [u64; LANES + 2],
    sent: usize,
    has_response: bool,
    /// The lines that may have arrived although they were not acknowledged.
    unknown: BTreeSet<u64>,
    /// The responses that have not been printed yet.
    results: BTreeMap<u64, Value>,
    needs_ids: bool,
    batch_bytes: usize,
}

impl<F: AsyncFn(&Client, Vec<(&Line, Option<String>)>) -> Result<Value, CallError>>
    Destination<'_, F>
{
    /// Checks the whole file, and then sends it. Returns the report, which starts with `verb`.
    pub(crate) fn send(
        &self,
        mut lines: Lines,
        message: &OutgoingArguments,
        verb: &'static str,
    ) -> Result<String, RequestError> {
        message.check_for_lines(self.resource, lines.arguments.group_field.is_some())?;
        let mut start = [0; LANES + 2];
        (start[CHECKSUM], start[RANDOM]) = (checksum(0, &self.resource.arn()), rand::random());
        let (mut skipped, mut total) = (start[CHECKSUM], 0);
        let start = lines.arguments.resume.as_ref().map_or(start, |it| *it.0);
        lines.for_each(|line| {
            match line.number <= start[self.lane(&line)] {
                true => skipped ^= checksum(line.number, &line.body),
                false => total += 1,
            }
            Ok(())
        })?;
        if skipped != start[CHECKSUM] {
            return Err(RequestError::other(
                "the token of --resume belongs to another file or destination, or the lines that \
                 were sent have changed or moved",
            ));
        }
        signals::on_stop(drop).map_err(RequestError::other)?;
        let state = RefCell::new(State {
            checkpoint: start,
            sent: 0,
            has_response: false,
            unknown: BTreeSet::new(),
            results: BTreeMap::new(),
            needs_ids: false,
            batch_bytes: 256 << 10,
        });
        let (mut pending, mut bytes, mut longest, mut progress) =
            (Vec::new(), 0, 0, Progress::new(verb));
        let mut flush = |pending: &mut Vec<Line>| {
            let sent = self.send_with_retries(pending, &state);
            progress.set(state.borrow().sent as u64, Some(total));
            sent.and(self.print(&mut state.borrow_mut()))
                .map(|()| pending.clear())
        };
        let result = lines.for_each(|line| {
            // Only the node knows how long a message may be. The longest line so far is sent alone,
            // so that no later line has been sent if it is rejected.
            let is_longest = line.body.len() > longest;
            if line.number > start[self.lane(&line)] {
                if is_longest || pending.len() == PENDING_MAX || bytes > PENDING_BYTES_MAX {
                    bytes = flush(&mut pending).map(|()| 0)?;
                }
                (bytes, longest) = (bytes + line.body.len(), longest.max(line.body.len()));
                pending.push(line);
                if is_longest {
                    flush(&mut pending)?;
                }
            }
            Ok(())
        });
        let result = result.and_then(|()| flush(&mut pending));
        self.report(result, &pending, &state.borrow(), verb)
    }

    fn lane(&self, line: &Line) -> usize {
        match self.resource.is_fifo() {
            true => checksum(0, line.group.as_deref().unwrap_or_default()) as usize % LANES,
            false => line.number as usize / BATCH_ENTRIES_MAX % LANES,
        }
    }

    /// Sends the lines. A request is repeated only if that cannot duplicate a message.
    fn send_with_retries(
        &self,
        lines: &[Line],
        state: &RefCell<State>,
    ) -> Result<(), RequestError> {
        let mut backoff = Backoff::new();
        loop {
            let State {
                checkpoint,
                sent,
                batch_bytes: bytes,
                ..
            } = *state.borrow();
            let unsent = lines
                .iter()
                .filter(|it| it.number > checkpoint[self.lane(it)]);
            let (limits, mut is_transient) = (
                Limits {
                    bytes,
                    ..Limits::new(LANES, BATCH_ENTRIES_MAX)
                },
                false,
            );
            let result = self.connection.call(self.resource, "Send", async |client| {
                let describe = |line: &&Line| (Some(self.lane(line)), line.body.len());
                let send = async |batch: Vec<&Line>| self.send_batch(client, &batch, state).await;
                let result = batches::run(unsent, limits, describe, send).await;
                result.inspect_err(|error| is_transient = error.is_transient())
            });
            let state = &mut *state.borrow_mut();
            if state.sent > sent {
                backoff = Backoff::new();
            }
            let is_safe = self.resource.is_fifo() || state.unknown.is_empty();
            match result {
                Err(error) if error.mentions("ContentBasedDeduplication") && !state.needs_ids => {
                    state.needs_ids = true
                }
                Err(error) if error.has_code("BatchRequestTooLong") && is_safe && bytes > 0 => {
                    state.batch_bytes /= 2
                }
                Err(error) if error.has_code("BatchRequestTooLong") && is_safe => {
                    return Err(RequestError::other(
                        "the line is larger than the destination's limit for a message",
                    ));
                }
                // A node that has never responded is more likely a wrong address than a restart.
                Err(_) if is_transient && is_safe && state.has_response && backoff.wait() => {}
                result => return result,
            }
        }
    }

    async fn send_batch(
        &self,
        client: &Client,
        batch: &[&Line],
        state: &RefCell<State>,
    ) -> Result<(), CallError> {
        if signals::received().is_some() {
            return Err(CallError::Setup("interrupted".to_owned()));
        }
        let random = state
            .borrow()
            .needs_ids
            .then_some(state.borrow().checkpoint[RANDOM]);
        let id = |line: &Line| random.map(|it| format!("squorum-{it:x}-{}", line.number));
        let response = (self.request)(client, batch.iter().map(|it| (*it, id(it))).collect()).await;
        let state = &mut *state.borrow_mut();
        state.has_response |= matches!(response, Ok(_) | Err(CallError::Rejected { .. }));
        let mut response = response.inspect_err(|error| {
            state.unknown.extend(
                batch
                    .iter()
                    .map(|it| it.number)
                    .filter(|_| error.may_have_effect()),
            );
        })?;
        let mut result = Ok(());
        for line in batch {
            let id = line.number.to_string();
            let mut take = |list: &str| {
                let mut entries = response.get_mut(list)?.as_array_mut()?.iter_mut();
                entries.find(|it| it["Id"] == id).map(Value::take)
            };
            match take("Successful") {
                Some(entry) if result.is_ok() => {
                    state.checkpoint[self.lane(line)] = line.number;
                    state.checkpoint[CHECKSUM] ^= checksum(line.number, &line.body);
                    state.unknown.remove(&line.number);
                    state.results.insert(line.number, entry);
                    state.sent += 1;
                }
                // The checkpoint cannot record a line that has overtaken a failed one.
                Some(_) => drop(state.unknown.insert(line.number)),
                None => {
                    let entry = take("Failed").unwrap_or_default();
                    let text = |name: &str| entry[name].as_str().unwrap_or("no result").to_owned();
                    let status = if entry["SenderFault"] == true || entry["SenderFault"] == "true" {
                        400
                    } else {
                        500
                    };
                    let error = CallError::Rejected {
                        status,
                        code: text("Code"),
                        message: format!("line {id}: {}", text("Message")),
                    };
                    state
                        .unknown
                        .extend(error.may_have_effect().then_some(line.number));
                    result = result.and(Err(error));
                }
            }
        }
        result
    }

    /// Prints the next elements of the JSON result, so that they do not accumulate in memory.
    fn print(&self, state: &mut State) -> Result<(), RequestError> {
        let results = std::mem::take(&mut state.results);
        if self.output == Output::Text || results.is_empty() {
            return Ok(());
        }
        let start = if results.len() == state.sent {
            JSON_START
        } else {
            ","
        };
        let text = Vec::from_iter(results.values().map(Value::to_string)).join(",");
        write(&format!("{start}{text}")).map_err(|error| {
            RequestError::Other(format!("cannot write to standard output: {error}"))
        })
    }

    fn report(
        &self,
        result: Result<(), RequestError>,
        pending: &[Line],
        state: &State,
        verb: &str,
    ) -> Result<String, RequestError> {
        let sent = count(state.sent, "message");
        let error = match (result, self.output) {
            (Ok(()), Output::Text) => return Ok(format!("{verb} {sent} to {}.", self.resource)),
            (Ok(()), Output::Json) => {
                return Ok(if state.sent == 0 { JSON_START } else { "" }.to_owned() + "]}");
            }
            (Err(error), _) => error,
        };
        if self.output == Output::Json && state.sent > 0 {
            let _ = write("]}\n");
        }
        if state.checkpoint[..LANES] == [0; LANES] && state.unknown.is_empty() {
            return Err(RequestError::Other(format!(
                "no messages were sent: {error}"
            )));
        }
        let line = pending
            .iter()
            .find(|it| it.number > state.checkpoint[self.lane(it)]);
        let line = line.map_or(String::new(), |it| {
            format!(
                "The first unsent line is {}, but later ones may have been sent.\n",
                it.number
            )
        });
        let unless = if self.resource.is_fifo() {
            " after more than five minutes"
        } else {
            ""
        };
        let unknown = match state.unknown.len() {
            0 => String::new(),
            number => format!(
                "Another {} may have arrived, and can be duplicated if you continue{unless}.\n",
                count(number, "message")
            ),
        };
        let token = state.checkpoint.map(|it| it.to_string()).join("-");
        Err(RequestError::Other(format!(
            "stopped after sending {sent}: {error}\n{line}{unknown}To continue, repeat the command with --resume {token}"
        )))
    }
}

const JSON_START: &str = r#"{"Messages":["#;

fn checksum(number: u64, text: &str) -> u64 {
    crc32c::crc32c_append(crc32c::crc32c(&number.to_le_bytes()), text.as_bytes()).into()
}
