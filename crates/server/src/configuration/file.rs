//! Reads the TOML configuration file.

use std::path::Path;

use anyhow::{Context, anyhow};
use serde::de::DeserializeOwned;
use squorum_functions::mask_urls;
use squorum_types::parse_cost;

/// Maximum length of a parser's error, which quotes a line of the file.
const ERROR_CHARACTERS_MAX: usize = 4_096;

pub(super) fn read_file<T: DeserializeOwned>(path: &Path) -> anyhow::Result<T> {
    let text = squorum_encryption::secret_file::read_text(path)
        .with_context(|| format!("cannot read the configuration file {}", path.display()))?;
    // The parser's errors quote the file, in which a URL can have a secret.
    let parsed = parse(&text).map_err(|error| {
        let text = mask_urls(&error.to_string());
        anyhow!(String::from_iter(text.chars().take(ERROR_CHARACTERS_MAX)))
    });
    parsed.with_context(|| format!("invalid configuration file {}", path.display()))
}

fn parse<T: DeserializeOwned>(text: &str) -> anyhow::Result<T> {
    parse_cost::check(text.as_bytes(), parse_cost::SETTINGS_BYTES_MAX)?;
    // Reject values that contain invalid UTF-8, because replacing the invalid bytes could make a
    // path refer to a different file. Invalid UTF-8 in a comment is harmless.
    for (key, value) in text.parse::<toml::Table>()? {
        anyhow::ensure!(
            !value.to_string().contains(char::REPLACEMENT_CHARACTER),
            "the value of {key} is not valid UTF-8; save the file as UTF-8"
        );
        anyhow::ensure!(
            key != "function" || !value.is_table(),
            "the table of a function must be named [functions.NAME], not [function.NAME]"
        );
    }
    Ok(toml::from_str(text)?)
}
