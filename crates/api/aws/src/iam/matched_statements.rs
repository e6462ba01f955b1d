//! Describes the statement that decided a simulation: its policy and its position in the document.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use squorum_policy::Reason;

/// AWS's name for the `ResourcePolicy` parameter.
const RESOURCE_POLICY: &str = "ResourcePolicy";

/// The positions of the statements in all documents of a simulation.
#[derive(Default)]
pub(super) struct Sources {
    /// By the name that the evaluator reports, which is `None` for the resource policy.
    spans: BTreeMap<Option<String>, Vec<Span>>,
}

/// The start and the end, each as a line and a column that count from 1.
type Span = [(usize, usize); 2];

impl Sources {
    pub(super) fn add(&mut self, name: Option<&str>, document: &str) {
        self.spans.insert(name.map(str::to_owned), spans(document));
    }

    /// Returns an element of `MatchedStatements`.
    pub(super) fn describe(&self, reason: &Reason) -> Value {
        let (id, kind) = match &reason.policy {
            // AWS identifies a managed policy by its name, not by its ARN.
            Some(name) => (name.rsplit('/').next().unwrap_or(name), "IAM Policy"),
            None => (RESOURCE_POLICY, "Resource Policy"),
        };
        let spans = self.spans.get(&reason.policy);
        let span = spans.and_then(|spans| spans.get(reason.statement_index));
        let position = |end: usize| span.map(|it| json!({"Line": it[end].0, "Column": it[end].1}));
        json!({
            "SourcePolicyId": id,
            "SourcePolicyType": kind,
            "StartPosition": position(0),
            "EndPosition": position(1),
        })
    }
}

/// Finds the statements of a valid policy, which are the only objects directly inside the document.
///
/// As at AWS, a statement starts just after the preceding token and ends just after its brace.
fn spans(document: &str) -> Vec<Span> {
    let mut spans = Vec::new();
    let (mut next, mut after_token, mut start) = ((1, 1), (1, 1), (1, 1));
    let (mut depth, mut is_string, mut is_escaped) = (0_usize, false, false);
    for character in document.chars() {
        next = match character {
            '\n' => (next.0 + 1, 1),
            _ => (next.0, next.1 + 1),
        };
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = is_string,
            '"' => is_string = !is_string,
            '{' if !is_string => {
                depth += 1;
                if depth == 2 {
                    start = after_token;
                }
            }
            '}' if !is_string => {
                if depth == 2 {
                    spans.push([start, next]);
                }
                depth = depth.saturating_sub(1);
            }
            _ => {}
        }
        if !character.is_ascii_whitespace() && character != ',' {
            after_token = next;
        }
    }
    spans
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected positions are those that AWS reports for `AdministratorAccess`.
    #[test]
    fn positions_match_those_of_aws() {
        let document = "{\n  \"Version\": \"2012-10-17\",\n  \"Statement\": [\n    {\n      \
                        \"Effect\": \"Allow\",\n      \"Action\": \"*\",\n      \
                        \"Resource\": \"*\"\n    }\n  ]\n}";
        assert_eq!(spans(document), [[(3, 17), (8, 6)]]);
    }

    #[test]
    fn braces_in_strings_and_conditions_are_not_statements() {
        let document = r#"{"Id":"{\"","Statement":[{"C":{"a":"}"}},{}]}"#;
        assert_eq!(spans(document), [[(1, 26), (1, 41)], [(1, 41), (1, 44)]]);
    }
}
