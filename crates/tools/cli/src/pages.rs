//! Reads the pages of an admin API route that scans the messages of a queue.

use std::ops::ControlFlow;

use serde::de::DeserializeOwned;
use squorum_admin_api::causes::CausesPage;
use squorum_admin_api::messages::MessagesPage;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::count;
use squorum_client::progress::Progress;
use squorum_client::transport::{TIMEOUT, percent_encode};

use crate::backoff::retry;

/// Maximum number of pages in one scan, in case a queue grows as fast as it is read.
const PAGES_MAX: usize = 100_000;

pub(crate) trait Page: DeserializeOwned {
    /// Returns the number of messages scanned, and how many of them could not be read.
    fn counts(&self) -> (usize, usize);

    fn take_next_token(&mut self) -> Option<String>;
}

impl Page for MessagesPage {
    fn counts(&self) -> (usize, usize) {
        (self.scanned, self.unreadable.len())
    }

    fn take_next_token(&mut self) -> Option<String> {
        self.next_token.take()
    }
}

impl Page for CausesPage {
    fn counts(&self) -> (usize, usize) {
        (self.scanned, self.unreadable)
    }

    fn take_next_token(&mut self) -> Option<String> {
        self.next_token.take()
    }
}

/// Calls `visit` for each page, starting at the path `first`, which must have a query string.
/// Returns the reason that the scan may have missed messages, if there is one.
pub(crate) fn for_each<P: Page>(
    admin: &AdminClient,
    first: &str,
    mut visit: impl FnMut(P) -> Result<ControlFlow<()>, RequestError>,
) -> Result<Option<String>, RequestError> {
    let (mut path, mut progress) = (first.to_owned(), Progress::new("Searched"));
    let (mut scanned, mut unreadable) = (0, 0);
    for index in 0..PAGES_MAX {
        let fetch = || admin.get::<P>(&path, TIMEOUT);
        let mut page = match fetch() {
            // A node that has never responded is more likely a wrong address than a restart.
            Err(error @ RequestError::Connect(..)) if index == 0 => Err(error),
            Err(error) if error.is_transient() => retry(fetch),
            result => result,
        }?;
        let (counts, token) = (page.counts(), page.take_next_token());
        (scanned, unreadable) = (scanned + counts.0, unreadable + counts.1);
        if visit(page)?.is_break() {
            return Ok(None);
        }
        let Some(token) = token else {
            let skipped = count(unreadable, "message");
            return Ok((unreadable > 0).then(|| {
                format!("{skipped} could not be read; `squorum queue peek` shows the reason")
            }));
        };
        path = format!("{first}&token={}", percent_encode(&token));
        progress.set(scanned as u64, None);
    }
    Ok(Some(
        "the search did not reach the end of the queue".to_owned(),
    ))
}

pub(crate) fn stop_if(condition: bool) -> ControlFlow<()> {
    match condition {
        true => ControlFlow::Break(()),
        false => ControlFlow::Continue(()),
    }
}
