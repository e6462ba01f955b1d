//! Reads the TOML configuration file, and explains its mistakes.

use std::path::Path;

use anyhow::{Context, anyhow};
use serde::Deserialize;
use serde_json::{Value, json};
use squorum_resources::file::{
    Listing, Mistake, Node, Shape, boolean, describe, excerpt, parse_toml, suggestion, whole_number,
};
use squorum_types::parse_cost;

use super::ServeArguments;

/// The keys whose values are tables of tables.
const NESTED: [&str; 2] = ["functions", "oidc"];
/// Reading stops at this number of mistakes, because finding suggestions takes time.
const MISTAKES_MAX: usize = 200;

/// A configuration file whose settings have the right types.
pub(super) struct File {
    name: String,
    root: Node,
    pub(super) settings: ServeArguments,
}

impl File {
    pub(super) fn read(path: &Path) -> anyhow::Result<File> {
        let name = path.display().to_string();
        let text = squorum_encryption::secret_file::read_text(path)
            .with_context(|| format!("cannot read the configuration file {name}"))?;
        parse_cost::check(text.as_bytes(), parse_cost::SETTINGS_BYTES_MAX)
            .with_context(|| format!("invalid configuration file {name}"))?;
        File::parse(name, &text)
    }

    pub(super) fn parse(name: String, text: &str) -> anyhow::Result<File> {
        let mut root = parse_toml(text).map_err(|mistake| invalid(&name, &[mistake]))?;
        convert(&mut root, &[]);
        match ServeArguments::deserialize(root.to_value()) {
            Ok(settings) if root.find_replacement_character().is_none() => Ok(File {
                name,
                root,
                settings,
            }),
            _ => Err(invalid(&name, &mistakes(&root))),
        }
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.root.member(key).is_some()
    }

    /// Replaces an error with the list of the file's mistakes, if it is one of them.
    pub(super) fn locate(&self, error: anyhow::Error) -> anyhow::Error {
        let (mistakes, text) = (mistakes(&self.root), format!("{error:#}"));
        match mistakes.iter().any(|mistake| mistake.message == text) {
            true => invalid(&self.name, &mistakes),
            false => error,
        }
    }
}

/// Converts values such as `"5"`, `5.0` and `"true"` where a setting expects a number or a Boolean.
fn convert(node: &mut Node, path: &[&str]) {
    match &mut node.shape {
        Shape::Table(members) if path.len() < 3 => {
            for (key, member) in members {
                convert(member, &[path, &[key.as_str()]].concat());
            }
        }
        Shape::Scalar(value) => {
            let converted = whole_number(value)
                .map(Value::from)
                .or_else(|| boolean(value).map(Value::from));
            let fits = |it: &Value| alone(path, it.clone()).is_ok();
            if let Some(converted) = converted.filter(|it| !fits(value) && fits(it)) {
                *value = converted;
            }
        }
        _ => {}
    }
}

fn invalid(name: &str, mistakes: &[Mistake]) -> anyhow::Error {
    anyhow!(
        "invalid configuration file {name}{}",
        Listing(name, mistakes)
    )
}

fn mistakes(root: &Node) -> Vec<Mistake> {
    let mut mistakes = Vec::new();
    check(root, &mut Vec::new(), &mut mistakes);
    mistakes.sort_by_key(|mistake| mistake.line);
    mistakes
}

fn members(node: &Node) -> &[(String, Node)] {
    match &node.shape {
        Shape::Table(members) => members,
        _ => &[],
    }
}

/// Checks each setting in the table at `path` by itself, so that every mistake gets its own line.
fn check<'a>(table: &'a Node, path: &mut Vec<&'a str>, mistakes: &mut Vec<Mistake>) {
    for (key, node) in members(table) {
        path.push(key);
        if NESTED.contains(&path[0]) && path.len() < 3 && !members(node).is_empty() {
            check(node, path, mistakes);
        } else if mistakes.len() < MISTAKES_MAX {
            let line = node.line;
            mistakes.extend(problem(path, key, node).map(|message| Mistake { line, message }));
        }
        path.pop();
    }
}

fn problem(path: &[&str], key: &str, node: &Node) -> Option<String> {
    let (value, shown) = (node.to_value(), excerpt(key));
    // Invalid UTF-8 is harmless in a comment, but could make a path refer to a different file.
    if node.find_replacement_character().is_some() || key.contains(char::REPLACEMENT_CHARACTER) {
        return Some(format!(
            "the value of {shown} is not valid UTF-8; save the file as UTF-8"
        ));
    }
    let error = match alone(path, value.clone()) {
        // These settings are valid only together with `listen`.
        Ok(_) if matches!(key, "network" | "proxy-protocol") => return None,
        Ok(settings) => {
            let error = format!("{:#}", settings.validate().err()?);
            return error.starts_with("invalid value").then_some(error);
        }
        Err(error) => error,
    };
    let (_, expected) = error.rsplit_once(", expected ").unwrap_or_default();
    Some(match *path {
        ["function"] if value.is_object() => {
            "the table of a function must be named [functions.NAME], not [function.NAME]".to_owned()
        }
        ["accept-loss" | "config"] => format!("{key} can be set only with a flag or a variable"),
        ["port" | "host" | "address" | "bind"] => {
            format!(
                "unknown key `{key}`; write the address and the port as listen = \"0.0.0.0:9324\""
            )
        }
        ["queues" | "topics" | "mappings" | "schedules" | "users" | "roles"] => format!(
            "`{key}` belongs in a resources file, which you can name with the setting `resources`"
        ),
        [_, _, _] if error.starts_with("unknown field") && alone(&[key], value.clone()).is_ok() => {
            format!("`{shown}` belongs at the top level; put it before the first table")
        }
        _ if error.starts_with("unknown field") => {
            format!("unknown key `{shown}`{}", suggestion(key, quoted(expected)))
        }
        _ => match requirement(path, &value, expected) {
            Some(wanted) => format!("{shown} must be {wanted}, but is {}", describe(&value)),
            None => format!("{shown}: {}", excerpt(&error)),
        },
    })
}

/// Deserializes a file that has only this setting.
fn alone(path: &[&str], value: Value) -> Result<ServeArguments, String> {
    let file = path.iter().rfold(value, |value, key| json!({*key: value}));
    ServeArguments::deserialize(file).map_err(|error| error.to_string())
}

/// Translates what serde has expected into the words of a user.
fn requirement(path: &[&str], value: &Value, expected: &str) -> Option<String> {
    // Only the error for an unknown word lists the words that a setting accepts.
    let error = alone(path, "".into()).err().unwrap_or_default();
    if let Some(words) = error.strip_prefix("unknown variant ``, expected ") {
        return Some(Vec::from_iter(quoted(words).map(|it| format!("\"{it}\""))).join(" or "));
    }
    let wanted = match expected {
        "" => return None,
        "u16" | "u32" if whole_number(value) > Some(0) => "a smaller number",
        "u16" | "u32" => "a whole number that is not negative",
        "a boolean" => "true or false",
        "a string" | "path string" => "a string in quotes",
        "a sequence" => "a list of strings",
        table if table == "a map" || table.starts_with("struct ") => "a table",
        other => other,
    };
    Some(wanted.to_owned())
}

/// Returns the names that are enclosed in backticks.
fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}
