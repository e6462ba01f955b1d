use super::variable::{Variable, VariableScanner};
use super::{MANY, ONE, Pattern, VARIABLE};

/// Controls whether wildcards and variables are recognized when parsing a pattern.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Syntax {
    pub(crate) wildcards: bool,
    pub(crate) variables: bool,
}

pub(super) fn parse(text: &str, syntax: Syntax) -> Pattern {
    let (mut bytes, mut variables) = (Vec::with_capacity(text.len()), Vec::new());
    let (mut at, mut scanner) = (0, VariableScanner::new(text));
    // The loop terminates because every iteration consumes at least one byte.
    while let Some(&byte) = text.as_bytes().get(at) {
        let starts_variable = syntax.variables && byte == b'$';
        let variable = starts_variable.then(|| scanner.length_at(at)).flatten();
        match (byte, variable) {
            (_, Some(length)) => match &text[at + 2..at + length - 1] {
                escaped @ ("*" | "?" | "$") => bytes.extend_from_slice(escaped.as_bytes()),
                inside => {
                    bytes.push(VARIABLE);
                    variables.push(Variable::parse(inside));
                }
            },
            (b'*', _) if syntax.wildcards && bytes.last() == Some(&MANY) => {}
            (b'*', _) if syntax.wildcards => bytes.push(MANY),
            (b'?', _) if syntax.wildcards => bytes.push(ONE),
            _ => bytes.push(byte),
        }
        at += variable.unwrap_or(1);
    }
    Pattern {
        bytes: bytes.into(),
        variables: variables.into(),
    }
}
