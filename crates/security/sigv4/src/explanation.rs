//! Explains a signature mismatch by showing the request as the server received it. This helps users
//! find out what a proxy has changed.

use http::request::Parts;

use crate::canonical_request::canonical_request;
use crate::{ALGORITHM, SignatureClaim, TERMINATOR, is_normal_path, sha256_hex};

/// The text that starts every explanation. It matches the wording that AWS uses.
pub const EXPLANATION_START: &str = "\n\nThe Canonical String for this request should have been\n";
pub(crate) const HIDDEN: &str = "HIDDEN_DUE_TO_SECURITY_REASONS";
const TOKEN: &str = "x-amz-security-token";
const LINE_CHARACTERS_MAX: usize = 2_048;
const LINES_MAX: usize = 64;

impl SignatureClaim<'_> {
    /// Describes what the server expected the client to sign, so that this can be appended to the
    /// error message. The description includes the canonical request and the string to sign.
    ///
    /// The session token and the values of unknown headers are redacted. The query string may still
    /// contain a message body, so the result must not be logged.
    pub fn explain(&self, head: &Parts, body: &[u8]) -> String {
        let Some(request) = canonical_request(head, &self.signed_headers, &sha256_hex(body)) else {
            let mut signed = self.signed_headers.split(';');
            let Some(missing) = signed.find(|name| !head.headers.contains_key(*name)) else {
                return format!("{EXPLANATION_START}computed with each signed header listed once.");
            };
            let missing = printable(missing);
            return format!(
                "{EXPLANATION_START}computed with the signed header '{missing}', which did not \
                 reach the server."
            );
        };
        let text = String::from_utf8_lossy(&request);
        let lines = text.split('\n').take(LINES_MAX).enumerate();
        let lines = lines.map(|(number, line)| match number {
            0 | 1 => printable(line),
            2 => printable(&hide_in_query(line)),
            _ => printable(&hide_in_header(line)),
        });
        let shown = lines.collect::<Vec<_>>().join("\n");
        let scope = [&*self.day, &self.region, &self.service, TERMINATOR].join("/");
        let (scope, time) = (printable(&scope), self.signed_at);
        let hash = sha256_hex(&request);
        let hash = String::from_utf8_lossy(&hash);
        let mut explanation = format!(
            "{EXPLANATION_START}'{shown}'\n\nThe String-to-Sign should have been\n\
             '{ALGORITHM}\n{time}\n{scope}\n{hash}'\n"
        );
        if !is_normal_path(head.uri.path()) {
            let path = printable(head.uri.path());
            explanation += &format!(
                "\nSquorum does not support signed requests whose path has empty, '.' or '..' \
                 segments: '{path}'\n"
            );
        }
        explanation
    }
}

fn hide_in_query(query: &str) -> String {
    let pairs = query.split('&').map(|pair| match pair.split_once('=') {
        Some((name, _)) if name.eq_ignore_ascii_case(TOKEN) => format!("{name}={HIDDEN}"),
        _ => pair.to_owned(),
    });
    // Limit the number of parameters that we process. Each parameter takes up at least one
    // character, so any parameters beyond this limit would be cut off when the line is truncated.
    let shown: Vec<_> = pairs.take(LINE_CHARACTERS_MAX).collect();
    shown.join("&")
}

/// Redacts a header's value unless the header is known to be harmless. A proxy may add a secret
/// header to the request. Without redaction, a client could list that header as signed and then
/// read its value from the error message.
fn hide_in_header(line: &str) -> String {
    const PREFIXES: [&str; 4] = ["accept", "amz-sdk-", "content-", "x-amz-"];
    const NAMES: [&str; 4] = ["date", "host", "user-agent", "x-amzn-query-mode"];
    let is_public = |name: &str| {
        let has_prefix = PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        NAMES.contains(&name) || (has_prefix && !name.eq_ignore_ascii_case(TOKEN))
    };
    match line.split_once(':') {
        Some((name, _)) if !is_public(name) => format!("{name}:{HIDDEN}"),
        _ => line.to_owned(),
    }
}

/// Truncates a line and escapes everything except printable ASCII.
fn printable(line: &str) -> String {
    let mut shown = String::new();
    for character in line.chars().take(LINE_CHARACTERS_MAX) {
        match character {
            ' '..='~' => shown.push(character),
            _ => shown.extend(character.escape_default()),
        }
    }
    shown
}
