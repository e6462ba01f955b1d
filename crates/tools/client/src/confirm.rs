//! The step that every command takes before it destroys something.

use std::io::{self, BufRead, IsTerminal, Read};

use clap::Args;

use crate::RequestError;
use crate::connection::ConnectionArguments;
use crate::output::{complain, prompt};

const ANSWER_BYTES_MAX: u64 = 1024;

#[derive(Debug, Args)]
pub struct ConfirmArguments {
    /// Do not ask for confirmation
    #[arg(short, long)]
    pub yes: bool,
}

impl ConfirmArguments {
    /// Succeeds if --yes is set, if nothing would be lost, or if the user types `answer`.
    ///
    /// `loss` returns the words that follow "this will", or `None` if nothing would be lost.
    pub fn ask(
        &self,
        connection: &ConnectionArguments,
        answer: &str,
        loss: impl FnOnce() -> Result<Option<String>, RequestError>,
    ) -> Result<(), RequestError> {
        let Some(loss) = (if self.yes { None } else { loss()? }) else {
            return Ok(());
        };
        let cluster = connection.cluster_name();
        if !io::stdin().is_terminal() {
            return Err(RequestError::Other(format!(
                "in {cluster}, this would {loss}; add --yes to confirm, because standard input is \
                 not a terminal"
            )));
        }
        complain(format!("In {cluster}, this will {loss}."));
        prompt(&format!("Type {answer} to confirm: "));
        let mut typed = String::new();
        let mut input = io::stdin().lock().take(ANSWER_BYTES_MAX);
        if input.read_line(&mut typed).is_ok() && typed.trim() == answer {
            return Ok(());
        }
        Err(RequestError::other(
            "the answer does not match, so nothing was changed",
        ))
    }
}
