//! Formats each log event as one line of JSON, for `--log-format json`.
//!
//! The lines have the layout of the JSON formatter in `tracing-subscriber`. Unlike that formatter,
//! this one also escapes the characters that JSON allows in a string but that can control a
//! terminal, and it can format the output that does not pass through the logger.

use std::fmt;

use serde::Serialize;
use serde_json::{Map, Value};
use squorum_types::printable;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields, FormattedFields};
use tracing_subscriber::registry::LookupSpan;

#[derive(Serialize)]
struct Line<'a> {
    timestamp: String,
    level: &'static str,
    target: &'a str,
    fields: Map<String, Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    spans: Vec<Value>,
}

impl Line<'_> {
    fn new(level: Level, target: &str) -> Line<'_> {
        let mut timestamp = String::new();
        // Writing to a string cannot fail.
        let _ = SystemTime.format_time(&mut Writer::new(&mut timestamp));
        Line {
            timestamp,
            level: level.as_str(),
            target,
            fields: Map::new(),
            spans: Vec::new(),
        }
    }

    fn set(&mut self, name: &str, value: impl Into<Value>) {
        // An event can have a field named `message`, which is recorded after its own message.
        let suffix = if self.fields.contains_key(name) {
            "_field"
        } else {
            ""
        };
        self.fields.insert(format!("{name}{suffix}"), value.into());
    }

    fn render(&self) -> String {
        let json = serde_json::to_string(self).unwrap_or_default();
        let mut escaped = String::with_capacity(json.len() + 1);
        for character in json.chars() {
            match printable::needs_escape(character) {
                true => escaped += &format!("\\u{:04x}", u32::from(character)),
                false => escaped.push(character),
            }
        }
        escaped + "\n"
    }
}

impl Visit for Line<'_> {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.set(field.name(), format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.set(field.name(), value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.set(field.name(), value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.set(field.name(), value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.set(field.name(), value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.set(field.name(), value);
    }
}

pub(super) struct JsonFormat;

impl<S, N> FormatEvent<S, N> for JsonFormat
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = Line::new(*event.metadata().level(), event.metadata().target());
        event.record(&mut line);
        for span in context
            .event_scope()
            .into_iter()
            .flat_map(|it| it.from_root())
        {
            let extensions = span.extensions();
            let fields = extensions.get::<FormattedFields<N>>().map(|it| it.as_str());
            line.spans
                .push(serde_json::json!({"name": span.name(), "fields": fields}));
        }
        writer.write_str(&line.render())
    }
}

/// Formats a message as a line with the same layout as a log event.
pub(super) fn message(level: Level, message: &str) -> String {
    let mut line = Line::new(level, "squorum");
    line.set("message", message);
    line.render()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn an_event_is_one_line_without_controls_and_keeps_its_text() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt()
            .event_format(JsonFormat)
            .with_writer(file.reopen().unwrap());
        let text = "a\nERROR \u{1b}\u{7f}\u{9b}\u{2028}\u{202e}\\";
        tracing::subscriber::with_default(subscriber.finish(), || {
            let _span = tracing::info_span!("request").entered();
            tracing::warn!(name = %text, count = 3, "{text}");
        });
        let written = std::fs::read_to_string(file.path()).unwrap();
        let json = written.strip_suffix('\n').unwrap();
        assert!(!json.contains(printable::needs_escape), "{json:?}");
        let line: Value = serde_json::from_str(json).unwrap();
        let fields = serde_json::json!({"message": text, "name": text, "count": 3});
        assert_eq!(line["fields"], fields);
        assert_eq!(line["level"], "WARN");
        assert_eq!(line["spans"][0]["name"], "request");
    }
}
