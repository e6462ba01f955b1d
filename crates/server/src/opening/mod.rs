//! Opens what the node keeps on disk, for as long as that takes.
//!
//! What cannot be read now may be readable a moment later, and what this node has lost the other members
//! may have. So it tries again, and asks them. It puts its data away only once they say that they serve
//! without it: if all nodes were damaged at once, what they have is all that there is.

mod fault;
mod parts;
mod recent_writes;

use std::sync::Arc;
use std::time::Duration;

use squorum_node::{Ballast, OtherMembers};
use squorum_peer::Dialer;
use squorum_types::Entropy;
use tokio::sync::watch;

use self::fault::{Fault, Next, is_no_space, next, pause};
pub(crate) use self::parts::{Opened, StateStore};
use crate::configuration::Configuration;
use crate::data_directory::DataDirectory;

const SPACE_RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Must run in the runtime that shall carry connections. Dropping it half-way is as good as a crash.
pub(crate) async fn open(
    configuration: &Configuration,
    entropy: &Arc<dyn Entropy>,
    dialer: &Arc<dyn Dialer>,
    progress: &watch::Sender<Option<String>>,
) -> anyhow::Result<Opened> {
    let (mut attempts, mut may_start_anew) = (0, false);
    loop {
        let (settings, entropy) = (configuration.clone(), Arc::clone(entropy));
        let opening = move || parts::open(&settings, &*entropy, may_start_anew);
        let error = match tokio::task::spawn_blocking(opening).await? {
            Ok(opened) => return Ok(opened),
            Err(error) => error,
        };
        if is_no_space(&error) {
            make_space(configuration, &error, progress).await;
            continue;
        }
        attempts += 1;
        let answer = match (
            next(Fault::of(&error), attempts),
            others(configuration, dialer),
        ) {
            (Next::End, _) | (Next::AskOthers, None) => return Err(error),
            (Next::TryAgain, _) => Err("this node tries again, because that may pass".to_owned()),
            (Next::AskOthers, Some(others)) => others.serve_without_it().await.map_err(waiting),
        };
        let was_allowed = std::mem::replace(&mut may_start_anew, answer.is_ok());
        if may_start_anew && !was_allowed {
            // Without a pause: the next attempt puts away what still cannot be opened.
            continue;
        }
        let error = error.chain().take(2).map(ToString::to_string);
        let words: Vec<_> = error.chain(answer.err()).collect();
        let words = words.join(": ");
        tracing::warn!("{words}");
        progress.send_replace(Some(words));
        tokio::time::sleep(pause(attempts)).await;
    }
}

/// Releases one ballast file or, if none is left, pauses so that an operator can free space.
async fn make_space(
    configuration: &Configuration,
    error: &anyhow::Error,
    progress: &watch::Sender<Option<String>>,
) {
    if Ballast::of(&configuration.data_dir).release(1) > 0 {
        return;
    }
    let reason =
        format!("the disk is full, and the node starts as soon as there is space: {error:#}");
    if progress.send_replace(Some(reason.clone())).is_none() {
        tracing::warn!("{reason}");
    }
    tokio::time::sleep(SPACE_RETRY_PAUSE).await;
}

/// `None`: there are none, or this node cannot say who it is.
fn others(configuration: &Configuration, dialer: &Arc<dyn Dialer>) -> Option<OtherMembers> {
    if !configuration.names_others() {
        return None;
    }
    let directory = DataDirectory::open(&configuration.data_dir).ok()?;
    let node = directory.known_node_id().ok()??;
    let (seeds, address) = (&configuration.seeds, configuration.advertise.clone());
    Some(OtherMembers::new(node, address, seeds, Arc::clone(dialer)))
}

/// Says what the node waits for, and what an operator can do.
fn waiting(reason: String) -> String {
    format!(
        "this node tries again, and keeps its data until a majority of the other members serves without \
         it: start them, or repair its disk; {reason}"
    )
}
