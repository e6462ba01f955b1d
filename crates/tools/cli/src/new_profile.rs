//! Formats new access keys so that redirecting standard output leaves a valid credentials file.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use squorum_aws_client::parse_ini;

const STANDARD_OUTPUT: &str = "/proc/self/fd/1";

/// The profile names in use in the file that receives standard output.
pub(crate) struct ProfileNames(BTreeSet<String>);

impl ProfileNames {
    /// Reads the file to which standard output is redirected, if there is one.
    pub(crate) fn of_standard_output() -> ProfileNames {
        let path = Path::new(STANDARD_OUTPUT);
        let text = path
            .is_file()
            .then(|| squorum_encryption::secret_file::read_text(path));
        let sections = text.and_then(|text| parse_ini(&text.ok()?).ok());
        let names = sections.into_iter().flatten().map(|section| section.name);
        ProfileNames(names.collect())
    }

    /// Returns `name`, with a number appended if it is in use. The AWS CLI rejects the whole file if
    /// a section is repeated.
    pub(crate) fn reserve(&mut self, name: &str) -> String {
        let numbered = (2..self.0.len() + 3).map(|number| format!("{name}-{number}"));
        let mut candidates = std::iter::once(name.to_owned()).chain(numbered);
        let free = candidates.find(|candidate| !self.0.contains(candidate));
        let free = free.unwrap_or_else(|| name.to_owned());
        self.0.insert(free.clone());
        free
    }
}

/// Returns a section. It starts with a line break, because the file may not end with one.
pub(crate) fn section(name: &str, access_key_id: &str, secret: &str) -> String {
    format!("\n[{name}]\naws_access_key_id = {access_key_id}\naws_secret_access_key = {secret}\n")
}

/// Turns a note for the user into comment lines, after a line break.
pub(crate) fn comment(note: &str) -> String {
    let lines: String = note.lines().map(|line| format!("# {line}\n")).collect();
    format!("\n{lines}")
}

/// Prints lines in the encoding of the file that they are appended to. Unlike other output, a secret is
/// shown only once, so a closed pipe is an error too.
pub(crate) fn print(text: &str) -> io::Result<()> {
    let path = Path::new(STANDARD_OUTPUT);
    let mut start = [0; 2];
    if path.is_file() {
        // An empty or unreadable file gets UTF-8.
        let _ = File::open(path).and_then(|mut file| file.read_exact(&mut start));
    }
    crate::say::write_encoded(&format!("{}\n", text.trim_end()), &start)
}
