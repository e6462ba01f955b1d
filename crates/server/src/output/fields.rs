//! Escapes the message and the fields of every log event and span.

use std::fmt;

use squorum_types::printable;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};

/// Wraps the default field formatter and escapes its output, so that a logged value cannot start a
/// new line or send control sequences to the terminal.
pub(super) struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(
        &self,
        mut writer: Writer<'writer>,
        fields: R,
    ) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&printable::line(&text))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::fs;

    use super::*;

    #[test]
    fn an_event_is_one_line_without_controls() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt()
            .fmt_fields(EscapedFields)
            .with_ansi(false)
            .with_writer(file.reopen().unwrap());
        let text = "a\nERROR \u{1b}\u{9b}\u{202e}";
        tracing::subscriber::with_default(subscriber.finish(), || {
            let _span = tracing::info_span!("request", name = %text).entered();
            tracing::info!(field = %text, "message {text}");
        });
        let written = fs::read_to_string(file.path()).unwrap();
        assert!(
            !written.trim_end().contains(printable::needs_escape),
            "{written:?}"
        );
        assert_eq!(written.matches(r"a\nERROR").count(), 3, "{written:?}");
    }
}
