//! Parses `~/.aws/credentials` and `~/.aws/config` in the same way as the AWS CLI.
//!
//! The AWS CLI uses Python's `configparser`, which accepts indented keys and `key: value` lines.
//! The parser in `aws-config` rejects both, so we parse the files ourselves and give it a
//! normalized version.

use std::collections::BTreeMap;
use std::fmt;

use thiserror::Error;

/// The name of the special section that provides default settings for all other sections. This is
/// not the same as the profile named `default`.
const INHERITED: &str = "DEFAULT";
/// The memory that the sections may take after inheritance, which is enough for thousands of profiles.
const PARSED_BYTES_MAX: usize = 8 << 20;
/// The approximate memory for a section and for a setting, in addition to their text.
const SECTION_BYTES: usize = 640;
const SETTING_BYTES: usize = 100;

/// A section of an INI file.
#[derive(Clone)]
pub struct Section {
    pub name: String,
    /// The section's settings, with lowercase keys. The lines of a multi-line value are separated
    /// by `\n`.
    pub settings: BTreeMap<String, String>,
}

/// An INI syntax error. The message does not quote the offending line, because it may contain a
/// secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum IniError {
    #[error("line {0} is neither a section nor a setting")]
    Line(usize),
    #[error("line {0} comes before the first section, such as [default]")]
    NoSection(usize),
    #[error("line {0} contains NUL bytes; was UTF-16 text appended to the file?")]
    MixedEncodings(usize),
    #[error("the file is too large, or has too many sections and settings")]
    TooLarge,
}

/// Parses an INI file and returns its sections in order. Unlike the AWS CLI, this function accepts
/// duplicate sections and keys.
pub fn parse_ini(text: &str) -> Result<Vec<Section>, IniError> {
    let mut sections: Vec<Section> = Vec::new();
    // Track the most recent key and its indentation, because any lines that are indented further
    // are a continuation of its value.
    let mut open: Option<(String, usize)> = None;
    let mut bytes = 0;
    for (number, line) in (1..).zip(text.lines()) {
        let indentation = line.chars().take_while(|c| c.is_whitespace()).count();
        let line = line.trim();
        if line.contains('\0') {
            return Err(IniError::MixedEncodings(number));
        }
        if line.is_empty() || line.starts_with(['#', ';']) {
            continue;
        }
        if let Some((key, _)) = open.as_ref().filter(|(_, level)| indentation > *level)
            && let Some(value) = sections.last_mut().and_then(|it| it.settings.get_mut(key))
        {
            value.push('\n');
            value.push_str(line);
        } else if let Some((name, _)) = line.strip_prefix('[').and_then(|it| it.split_once(']')) {
            sections.push(Section {
                name: name.trim().to_owned(),
                settings: BTreeMap::new(),
            });
            open = None;
            bytes += SECTION_BYTES;
        } else {
            let section = sections.last_mut().ok_or(IniError::NoSection(number))?;
            let (key, value) = line.split_once(['=', ':']).ok_or(IniError::Line(number))?;
            let key = key.trim().to_lowercase();
            section.settings.insert(key.clone(), value.trim().into());
            open = Some((key, indentation));
            bytes += SETTING_BYTES;
        }
        if bytes > PARSED_BYTES_MAX {
            return Err(IniError::TooLarge);
        }
    }
    inherit(sections, bytes)
}

fn inherit(sections: Vec<Section>, mut bytes: usize) -> Result<Vec<Section>, IniError> {
    let (inherited, mut sections): (Vec<_>, Vec<_>) =
        sections.into_iter().partition(|it| it.name == INHERITED);
    for (key, value) in inherited.iter().flat_map(|section| &section.settings) {
        bytes += sections.len() * (SETTING_BYTES + key.len() + value.len());
        if bytes > PARSED_BYTES_MAX {
            return Err(IniError::TooLarge);
        }
        for section in &mut sections {
            let setting = section.settings.entry(key.clone());
            setting.or_insert_with(|| value.clone());
        }
    }
    Ok(sections)
}

impl Section {
    /// Returns the value of a setting, or `None` if it is missing or empty.
    pub fn get(&self, key: &str) -> Option<&str> {
        let value = self.settings.get(key)?.trim();
        (!value.is_empty()).then_some(value)
    }

    /// Returns the profile name from a section header of the form `[profile name]`. The name may be
    /// quoted.
    pub fn profile_name(&self) -> Option<&str> {
        let (kind, name) = self.name.split_once(char::is_whitespace)?;
        (kind == "profile").then(|| name.trim().trim_matches(['"', '\'']))
    }
}

impl fmt::Debug for Section {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}]", self.name)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn indentation_is_relative_to_the_previous_key() {
        let text = "[DEFAULT]\nregion: a\n[one] # c\n  Key : x=y:z # kept\n  s3 =\n    b = 1\n\
                    ; c\n  [two]\n\tkey=2\nregion = b";
        let sections = parse_ini(text).unwrap();
        let [one, two] = &sections[..] else {
            panic!("{sections:?}");
        };
        let values = ["key", "s3", "b", "region"].map(|key| one.get(key));
        assert_eq!(
            values,
            [Some("x=y:z # kept"), Some("b = 1"), None, Some("a")]
        );
        assert_eq!((two.get("key"), two.get("region")), (Some("2"), Some("b")));
    }

    #[test]
    fn errors_name_the_line() {
        for (text, error) in [
            ("\nkey = 1", IniError::NoSection(2)),
            ("[a]\nsecret", IniError::Line(2)),
            ("[a]\n[\0b\0]\0", IniError::MixedEncodings(2)),
        ] {
            assert_eq!(parse_ini(text).unwrap_err(), error);
        }
    }
}
