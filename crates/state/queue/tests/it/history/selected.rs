//! Checks the results of actions on selected messages.

use squorum_proto::queue::{self as proto, ActionResult, MessageAction};

use super::{History, key_of};

impl History {
    pub(super) fn acted_on(
        &mut self,
        command: &proto::ActOnMessages,
        results: &proto::ActionResults,
    ) -> Result<(), String> {
        let messages = &mut self
            .partitions
            .entry(key_of(&command.partition)?)
            .or_default()
            .messages;
        if command.messages.len() != results.results.len() {
            return Err("expected one result per selected message".to_owned());
        }
        for (selected, result) in command.messages.iter().zip(results.results()) {
            let message = messages.get_mut(&selected.seq);
            match (result, message.filter(|message| !message.removed)) {
                (ActionResult::NotFound, Some(message)) if message.must_exist() => {
                    return Err(format!("P1: a selected message was not found: {message:?}"));
                }
                (ActionResult::NotFound, _) => {}
                (_, None) => return Err(format!("P6: message {} still exists", selected.seq)),
                (ActionResult::Done, Some(message)) => match command.action() {
                    MessageAction::Release => message.changed(self.clock_ms)?,
                    _ => message.removed = true,
                },
                _ => {}
            }
        }
        Ok(())
    }
}
