//! Formats new access keys so that standard output can be appended to an AWS credentials file.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use squorum_aws_client::parse_ini;

const STANDARD_OUTPUT: &str = "/proc/self/fd/1";

/// The profile names that are already taken in the credentials file, if standard output is
/// redirected to one.
pub(crate) struct ProfileNames(BTreeSet<String>);

impl ProfileNames {
    /// Reads the existing profile names from the file that standard output is redirected to.
    /// Returns an empty set if standard output is not a regular file.
    pub(crate) fn from_standard_output() -> ProfileNames {
        let path = Path::new(STANDARD_OUTPUT);
        let text = path
            .is_file()
            .then(|| squorum_encryption::secret_file::read_text(path));
        let sections = text.and_then(|text| parse_ini(&text.ok()?).ok());
        let names = sections.into_iter().flatten().map(|section| section.name);
        ProfileNames(names.collect())
    }

    /// Reserves and returns an unused profile name, appending a number to `name` if necessary. The
    /// AWS CLI rejects a file that contains the same section twice.
    pub(crate) fn reserve(&mut self, name: &str) -> String {
        let numbered = (2..self.0.len() + 3).map(|number| format!("{name}-{number}"));
        let mut candidates = std::iter::once(name.to_owned()).chain(numbered);
        let free = candidates.find(|candidate| !self.0.contains(candidate));
        let free = free.unwrap_or_else(|| name.to_owned());
        self.0.insert(free.clone());
        free
    }
}

/// Formats a profile section. The section starts with a newline, in case the existing file does not
/// end with one.
pub(crate) fn section(name: &str, access_key_id: &str, secret: &str) -> String {
    format!("\n[{name}]\naws_access_key_id = {access_key_id}\naws_secret_access_key = {secret}\n")
}

/// Formats a note for the user as a comment, so that the output is still a valid credentials file.
/// The comment is preceded by a newline.
pub(crate) fn comment(note: &str) -> String {
    let lines: String = note.lines().map(|line| format!("# {line}\n")).collect();
    format!("\n{lines}")
}

/// Prints text to standard output. If the output is redirected to a file, the text is written in
/// that file's encoding.
///
/// A closed pipe is reported as an error, because the text may contain a secret that cannot be
/// shown again.
pub(crate) fn print(text: &str) -> io::Result<()> {
    let path = Path::new(STANDARD_OUTPUT);
    let mut start = [0; 2];
    if path.is_file() {
        // If the file is empty or unreadable, the output defaults to UTF-8.
        let _ = File::open(path).and_then(|mut file| file.read_exact(&mut start));
    }
    squorum_client::output::write_encoded(&format!("{}\n", text.trim_end()), &start)
}
