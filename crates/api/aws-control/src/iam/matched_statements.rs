//! Identifies the statement that determined the result of a policy simulation. The response names
//! the policy that contains the statement, and gives the statement's line and column.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use squorum_policy::Reason;

/// The policy ID that AWS reports for the `ResourcePolicy` parameter.
const RESOURCE_POLICY: &str = "ResourcePolicy";

/// Records where each statement starts and ends in the policy documents that a simulation uses.
#[derive(Default)]
pub(super) struct Sources {
    /// The positions of each policy's statements. The key is the policy name as reported by the
    /// policy evaluator, or `None` for the resource policy.
    spans: BTreeMap<Option<String>, Vec<Span>>,
}

/// The start and end of a statement. Each position is a 1-based line and column.
type Span = [(usize, usize); 2];

impl Sources {
    pub(super) fn add(&mut self, name: Option<&str>, document: &str) {
        self.spans.insert(name.map(str::to_owned), spans(document));
    }

    /// Returns the `MatchedStatements` element for the statement that `reason` refers to.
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

/// Finds the start and end of each statement in a valid policy document.
///
/// We do not need to parse the document. Any object nested directly inside the top-level object
/// must be a statement, so it is enough to track the depth of the braces.
///
/// The positions follow AWS's convention. The start is the position just after the token that
/// precedes the statement, and the end is the position just after the statement's closing brace.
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

    /// The expected positions are the ones that AWS reports for the `AdministratorAccess` policy.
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
