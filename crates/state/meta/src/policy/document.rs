//! Locates the statements in the text of a policy.
//!
//! The JSON is scanned but never re-serialized, because a serializer's formatting of numbers and
//! escapes can change between versions.

use std::ops::Range;

use serde::de::IgnoredAny;

#[derive(Debug)]
pub(super) struct Document<'a> {
    text: &'a str,
    /// The position of the `Statement` value, or the position at which to insert one.
    position: Position,
    pub(super) statements: Vec<Statement<'a>>,
}

#[derive(Debug)]
pub(super) struct Statement<'a> {
    pub(super) text: &'a str,
    /// The statement's `Sid`.
    pub(super) label: Option<String>,
}

#[derive(Debug)]
enum Position {
    Value(Range<usize>),
    /// The policy has no `Statement`, so one must be inserted before the closing brace, which is at
    /// offset `at`. `first` is true if the object is empty.
    NewMember {
        at: usize,
        first: bool,
    },
}

impl<'a> Document<'a> {
    /// Parses a policy. Returns `None` if the text is not a JSON object, or if its `Statement` is
    /// neither an object nor an array of objects.
    pub(super) fn parse(text: &'a str) -> Option<Document<'a>> {
        let mut scanner = Scanner { text, at: 0 };
        let members = scanner.members()?;
        let end = scanner.at;
        scanner.skip_space();
        if scanner.at < text.len() {
            return None;
        }
        // Search from the end, because JSON parsers use the last occurrence of a duplicate key.
        let position = members.iter().rfind(|(name, _)| name == "Statement");
        let Some((_, value)) = position else {
            let (at, first) = (end - 1, members.is_empty());
            return Some(Document {
                text,
                position: Position::NewMember { at, first },
                statements: Vec::new(),
            });
        };
        let parts = match text.as_bytes()[value.start] {
            b'[' => Scanner {
                text,
                at: value.start,
            }
            .elements()?,
            _ => vec![value.clone()],
        };
        let statements = parts.into_iter().map(|part| Statement::parse(&text[part]));
        Some(Document {
            text,
            position: Position::Value(value.clone()),
            statements: statements.collect::<Option<_>>()?,
        })
    }

    /// Returns the text of the policy with its statements replaced by `statements`.
    pub(super) fn with_statements(&self, statements: &[&str]) -> String {
        let list = format!("[{}]", statements.join(","));
        let (range, new) = match &self.position {
            Position::Value(range) => (range.clone(), list),
            Position::NewMember { at, first } => {
                let comma = if *first { "" } else { "," };
                (*at..*at, format!(r#"{comma}"Statement":{list}"#))
            }
        };
        [&self.text[..range.start], &new, &self.text[range.end..]].concat()
    }
}

impl<'a> Statement<'a> {
    fn parse(text: &'a str) -> Option<Statement<'a>> {
        let members = Scanner { text, at: 0 }.members()?;
        let label = members.into_iter().rfind(|(name, _)| name == "Sid");
        let label = label.and_then(|(_, value)| serde_json::from_str(&text[value]).ok());
        Some(Statement { text, label })
    }
}

/// A cursor over JSON text. Its methods return `None` if the text does not contain the expected
/// element.
struct Scanner<'a> {
    text: &'a str,
    at: usize,
}

impl Scanner<'_> {
    /// Scans an object, and returns the name of each member and the byte range of its value.
    fn members(&mut self) -> Option<Vec<(String, Range<usize>)>> {
        let mut members = Vec::new();
        self.list(b'{', b'}', |scanner| {
            let name = scanner.value()?;
            let name = &scanner.text[name];
            name.starts_with('"').then_some(())?;
            // Decoding fails if the name contains an unpaired surrogate. None of the names that we
            // look for contain one, so it is safe to use an empty string instead.
            let name = serde_json::from_str(name).unwrap_or_default();
            scanner.take(b':').then_some(())?;
            members.push((name, scanner.value()?));
            Some(())
        })?;
        Some(members)
    }

    fn elements(&mut self) -> Option<Vec<Range<usize>>> {
        let mut elements = Vec::new();
        self.list(b'[', b']', |scanner| {
            elements.push(scanner.value()?);
            Some(())
        })?;
        Some(elements)
    }

    /// Scans a comma-separated list between `open` and `close`, calling `item` for each element.
    fn list(
        &mut self,
        open: u8,
        close: u8,
        mut item: impl FnMut(&mut Self) -> Option<()>,
    ) -> Option<()> {
        self.take(open).then_some(())?;
        if self.take(close) {
            return Some(());
        }
        // The loop terminates because every iteration consumes at least one byte.
        loop {
            item(self)?;
            if self.take(close) {
                return Some(());
            }
            self.take(b',').then_some(())?;
        }
    }

    fn skip_space(&mut self) {
        let rest = &self.text.as_bytes()[self.at..];
        let space = |byte: &u8| matches!(byte, b' ' | b'\t' | b'\n' | b'\r');
        self.at += rest.iter().take_while(|byte| space(byte)).count();
    }

    /// Skips whitespace and consumes `byte` if it comes next. Returns `true` if the byte was
    /// consumed.
    fn take(&mut self, byte: u8) -> bool {
        self.skip_space();
        let found = self.text.as_bytes().get(self.at) == Some(&byte);
        self.at += usize::from(found);
        found
    }

    /// Scans the next JSON value and returns its byte range.
    fn value(&mut self) -> Option<Range<usize>> {
        self.skip_space();
        let start = self.at;
        let rest = serde_json::Deserializer::from_str(&self.text[start..]);
        let mut values = rest.into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        self.at += values.byte_offset();
        Some(start..self.at)
    }
}
