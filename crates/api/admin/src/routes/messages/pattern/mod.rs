//! Reduces an error to its pattern, which keeps the words and the codes, and masks the data.
//!
//! Patterns are computed when dead letters are read and are never stored, so these rules can change.

use squorum_types::cause::TEXT_BYTES_MAX;

const MASK: &str = "<*>";
/// Only this many words of an error decide its pattern.
const WORDS_MAX: usize = 48;
/// Endings of the words that introduce a code, and of similar words that introduce data.
const BEFORE_CODE: &str =
    "code status errno sqlstate signal exit exited http grpc smtp hresult winerror";
const BEFORE_DATA: &str = "zipcode postcode postalcode barcode decode encode promocode couponcode \
    discountcode productcode itemcode trackingcode verificationcode";
/// Words that introduce a code only if it is an HTTP error status.
const BEFORE_STATUS: &str =
    "error httpexception failed returned responded response received got occurred";
/// Prefixes of vendors' codes. Only the prefix tells `ORA-12541` from the order `ORD-12541`.
const VENDORS: &str = "ORA PLS TNS DPI DPY SQL ERR E AADSTS";
/// Endings of the words after which a quotation is a message or a name from the program.
const BEFORE_NAME: &str = "error errors exception err code status message msg reason detail title \
    description type attribute property reading argument field named column constraint relation table";
const DATES: &str = "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";

pub(super) fn pattern(text: &str) -> String {
    let mut pattern = Pattern::default();
    pattern.add(&without_stack(text));
    pattern.text.trim_end().to_owned()
}

/// Returns an error on one line, without the stack trace that surrounds its exception.
fn without_stack(text: &str) -> String {
    let mut lines = Vec::from_iter(text.lines());
    let is_frame = |it: &&str| it.starts_with([' ', '\t']) && it.trim_start().starts_with("at ");
    // Python prints the exception after the frames, and Node.js after the marked source line.
    let is_preamble = |it: &&str| it.starts_with("  File \"") || it.trim().starts_with('^');
    let start = lines.iter().rposition(is_preamble).map_or(0, |it| it + 1);
    let mut lines = lines.split_off(start);
    if let Some(frame) = lines.iter().position(is_frame) {
        // The last line of a truncated text ends at an arbitrary point.
        let end = lines.len() - usize::from(text.len() + 4 > TEXT_BYTES_MAX);
        let causes = lines.split_off(frame).into_iter().take(end - frame);
        lines.extend(causes.filter(|it| it.starts_with("Caused by")));
    }
    let lines = lines.iter().take_while(|it| !it.starts_with("goroutine "));
    // An indented line belongs to a stack trace, unless it is part of a JSON or HTML document.
    let is_markup = |it: &str| start == 0 && it.trim_start().starts_with(['"', '<']);
    let lines = lines.filter(|it| !it.starts_with([' ', '\t']) || is_markup(it));
    match Vec::from_iter(lines.copied()).join(" ") {
        kept if kept.trim().is_empty() => text.trim().lines().next().unwrap_or("").to_owned(),
        kept => kept,
    }
}

#[derive(Default)]
struct Pattern {
    text: String,
    words: usize,
    /// The two words that precede the current position, in lower case and without punctuation.
    before: [String; 2],
}

impl Pattern {
    fn add(&mut self, mut rest: &str) {
        while let Some(first) = rest.chars().next().filter(|_| self.words < WORDS_MAX) {
            if let Some((quoted, close, after)) = self.quotation(rest) {
                let is_key = after.starts_with(':') && self.text.trim_end().ends_with(['{', ',']);
                let has_code = self.before[0].ends_with("error") && self.text.ends_with(", ");
                self.text.push(first);
                if is_key || has_code || self.follows(BEFORE_NAME) && !self.follows(BEFORE_DATA) {
                    self.add(quoted);
                } else {
                    self.mask();
                }
                self.text.push(close);
                rest = after;
            } else if let (word, after) = split_word(rest)
                && !word.is_empty()
            {
                self.add_word(word, after);
                rest = after;
            } else {
                if !first.is_whitespace() {
                    self.text.push(first);
                } else if !self.text.is_empty() && !self.text.ends_with(' ') {
                    self.text.push(' ');
                }
                rest = &rest[first.len_utf8()..];
            }
        }
    }

    /// Splits text that starts with a quotation into its content, its closing mark and the rest.
    fn quotation<'a>(&self, text: &'a str) -> Option<(&'a str, char, &'a str)> {
        let (close, text) = match text.chars().next()? {
            // PostgreSQL quotes a value as in `Key (name)=(alice)`.
            '(' if self.text.ends_with('=') => (')', &text[1..]),
            '\'' if self.text.ends_with(char::is_alphanumeric) => return None,
            mark @ ('"' | '\'' | '`') => (mark, &text[1..]),
            _ => return None,
        };
        let mut ends = text
            .match_indices(close)
            .map(|(at, _)| (&text[..at], close, &text[at + 1..]));
        ends.find(|it| {
            !it.0.ends_with('\\') && !it.2.starts_with(|it: char| it.is_ascii_alphanumeric())
        })
    }

    fn add_word(&mut self, word: &str, after: &str) {
        let is_protocol = word.starts_with("HTTP/");
        if is_protocol || !is_variable(word) || self.is_code(word, after) {
            self.text.push_str(word);
            self.words += 1;
        } else {
            return self.mask();
        }
        if !has("with is was a", word) {
            let word = if is_protocol { "http" } else { word };
            self.before.swap(0, 1);
            self.before[1] = word.to_lowercase().replace(['-', '_', '.'], "");
        }
    }

    /// Adds a mask. Adjacent ones merge, because a time or a list has a varying number of parts.
    fn mask(&mut self) {
        let kept = self.text.trim_end_matches([' ', ',', ':']);
        let kept = kept.strip_suffix(MASK).unwrap_or(&self.text).len();
        self.text.replace_range(kept.., MASK);
        self.before = Default::default();
    }

    fn follows(&self, endings: &str) -> bool {
        let before = self.before.concat();
        endings.split(' ').any(|it| before.ends_with(it))
    }

    /// Returns `true` if a word that looks like data identifies the kind of error.
    fn is_code(&self, word: &str, after: &str) -> bool {
        let (last, number) = (self.before[1].as_str(), word.parse::<u16>().ok());
        let is_short = word.len() <= 6 || (word.len() == 10 && word.starts_with("0x"));
        // `error 1062` and `OperationalError: (1062, ...` have a code, whereas `KeyError: 17` has data.
        let is_error_number = (has("error err rc msg", last) && !self.text.ends_with(": "))
            || (last.ends_with("error") && self.text.ends_with('('));
        let is_introduced =
            is_error_number || self.follows(BEFORE_CODE) && !self.follows(BEFORE_DATA);
        let has_reason = after
            .strip_prefix(' ')
            .is_some_and(|it| it.starts_with(char::is_uppercase));
        let is_status = number.is_some_and(|it| (400..600).contains(&it))
            && (has_reason
                || self.text.is_empty()
                || has(BEFORE_STATUS, last)
                || last.ends_with("httperror"));
        let prefix = word
            .split(|it: char| !it.is_ascii_uppercase())
            .next()
            .unwrap_or("");
        let is_vendor = has(VENDORS, prefix) && word.len() <= prefix.len() + 6;
        let is_labeled = is_short || (!prefix.is_empty() && word.len() <= 12);
        !word.contains(['@', '/']) && (is_introduced && is_labeled || is_status || is_vendor)
    }
}

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it == word)
}

/// Splits off the word, address or path with which `text` starts. Scripts from Thai onward are not part
/// of a word, because many of them have no spaces around a number.
fn split_word(text: &str) -> (&str, &str) {
    let is_part = |it: char| (it.is_alphanumeric() && it < '\u{e00}') || "-_.@/\\+%~".contains(it);
    let mut rest = text.trim_start_matches(is_part);
    if rest.starts_with("://") {
        rest = rest.trim_start_matches(|it: char| it.is_ascii_graphic() && !"\"'<>)".contains(it));
    }
    let word = text[..text.len() - rest.len()].trim_end_matches(['.', ',', ':', '\\']);
    text.split_at(word.len())
}

/// Returns `true` for an address, a path, a part of a date, or a word with a digit. Names such as `EC2`
/// and `psycopg2.errors.UniqueViolation` are exceptions.
fn is_variable(word: &str) -> bool {
    let is_digit = |it: char| it.is_ascii_digit();
    let is_product = word
        .strip_suffix(is_digit)
        .is_some_and(|it| !it.is_empty() && it.bytes().all(|it| it.is_ascii_uppercase()));
    let class = word.rsplit_once('.').map_or("", |it| it.1);
    let is_class = word.ends_with("Error")
        || word.ends_with("Exception")
        || (class.starts_with(char::is_uppercase) && class.len() > 4 && !class.contains(is_digit));
    let is_path = word.contains(['/', '\\']) && !has("I/O i/o N/A", word);
    is_path
        || word.contains('@')
        || has(DATES, word)
        || (word.contains(is_digit) && !is_product && !is_class)
}

#[cfg(test)]
mod tests;
