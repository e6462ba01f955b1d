//! The plan file, which defines the faults for an existing cluster.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Deserializer};
use squorum_types::duration::parse_duration;
use squorum_types::parse_cost;

use crate::error::Error;

const FILE_BYTES_MAX: u64 = 1 << 20;
const NAME_CHARACTERS_MAX: usize = 60;
/// A paused node executes its pending sends when it resumes. This limit keeps such a send within the
/// five-minute deduplication window of its retry.
const FAULT_DURATION_MAX: Duration = Duration::from_secs(180);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Plan {
    #[serde(default)]
    fault: Vec<PlannedFault>,
}

/// A fault that shell commands inject and heal. The commands may contain secrets, so they never
/// appear in the history or the report.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PlannedFault {
    pub(crate) name: String,
    pub(crate) inject: String,
    pub(crate) heal: String,
    #[serde(default, deserialize_with = "duration")]
    pub(crate) duration: Option<Duration>,
    /// Whether a majority of the nodes stays available. The default is `true`.
    pub(crate) majority: Option<bool>,
}

impl PlannedFault {
    /// Returns `true` if a command expands the leader's name without giving a default.
    pub(crate) fn needs_leader(&self) -> bool {
        ["$CHAOS_LEADER", "${CHAOS_LEADER}"]
            .iter()
            .any(|name| self.inject.contains(name) || self.heal.contains(name))
    }
}

pub(crate) fn read(path: &Path) -> Result<Vec<PlannedFault>, Error> {
    let mut bytes = Vec::new();
    let read =
        File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
    read.map_err(Error::file("read", path))?;
    parse(&bytes).map_err(|reason| Error::Format {
        kind: "plan",
        path: path.to_owned(),
        reason,
    })
}

fn parse(bytes: &[u8]) -> Result<Vec<PlannedFault>, String> {
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err("the file is larger than 1 MiB".to_owned());
    }
    parse_cost::check(bytes, parse_cost::SETTINGS_BYTES_MAX).map_err(|it| it.to_string())?;
    let text = str::from_utf8(bytes).map_err(|_| "the file must be saved as UTF-8")?;
    // A carriage return in a multiline string would become part of a shell word.
    let text = text.replace("\r\n", "\n");
    let plan: Plan = toml::from_str(&text).map_err(|error| {
        // The error's own text quotes the line, which may contain a secret.
        let offset = error.span().map_or(0, |span| span.start);
        let line = text
            .bytes()
            .take(offset)
            .filter(|byte| *byte == b'\n')
            .count()
            + 1;
        let message = error
            .message()
            .replace("a sequence", "[[fault]] with double brackets");
        format!("line {line}: {message}")
    })?;
    if plan.fault.is_empty() {
        return Err(
            "it needs at least one [[fault]] table with the keys name, inject and heal".to_owned(),
        );
    }
    for (number, fault) in (1..).zip(&plan.fault) {
        let length = fault.name.trim().chars().count();
        if !(1..=NAME_CHARACTERS_MAX).contains(&length) || fault.name.contains(char::is_control) {
            return Err(format!(
                "the name of fault {number} must be one line of 1 to {NAME_CHARACTERS_MAX} characters"
            ));
        }
        if fault.inject.trim().is_empty() || fault.heal.trim().is_empty() {
            return Err(format!(
                "fault {number} has an empty command; use \"true\" if there is nothing to do"
            ));
        }
    }
    Ok(plan.fault)
}

pub(crate) fn parse_fault_duration(text: &str) -> Result<Duration, String> {
    let duration = Some(parse_duration(text)?).filter(|duration| *duration <= FAULT_DURATION_MAX);
    duration.ok_or_else(|| "a fault can last at most 3m".to_owned())
}

fn duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    let text = match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text,
        toml::Value::Integer(seconds) => seconds.to_string(),
        toml::Value::Float(seconds) => seconds.to_string(),
        _ => String::new(),
    };
    let duration = parse_fault_duration(&text);
    duration.map(Some).map_err(serde::de::Error::custom)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const FAULT: &str = "[[fault]]\nname = 'a'\ninject = '''\nb\nc'''\nheal = 'd'\n";

    #[test]
    fn a_file_saved_on_windows_gives_the_same_commands() {
        let text = format!("\u{feff}{FAULT}duration = '2s'\n").replace('\n', "\r\n");
        let fault = &parse(text.as_bytes()).unwrap()[0];
        assert_eq!(
            (&*fault.inject, fault.duration),
            ("b\nc", Some(Duration::from_secs(2)))
        );
    }

    #[test]
    fn a_duration_can_be_a_number_of_seconds() {
        for value in ["5", "5.0", "'5'", "'5.0'", "'5s'"] {
            let faults = parse(format!("{FAULT}duration = {value}").as_bytes()).unwrap();
            assert_eq!(faults[0].duration, Some(Duration::from_secs(5)), "{value}");
        }
    }

    #[test]
    fn errors_give_the_line_but_not_the_command() {
        for (line, expected) in [
            ("undo = 'login secret'", "line 7: unknown field `undo`"),
            ("duration = '1h'", "line 7: a fault can last at most 3m"),
            ("duration = true", "line 7: must be a number of seconds"),
        ] {
            let error = parse(format!("{FAULT}{line}").as_bytes()).unwrap_err();
            assert!(
                error.starts_with(expected) && !error.contains("secret"),
                "{error}"
            );
        }
        assert!(parse(b"").unwrap_err().contains("[[fault]]"));
    }
}
