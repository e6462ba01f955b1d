//! Formats status findings so that each piece of advice is printed only once.

use squorum_admin_api::status::{Finding, Severity};

/// Maximum number of findings in one paragraph. After an outage, every replica may be lagging.
const PARAGRAPH_FINDINGS_MAX: usize = 20;

/// Formats the findings as paragraphs, each preceded by a blank line.
///
/// Findings that recommend the same next step are grouped into one paragraph. The node has already
/// sorted the findings by severity, so the most severe finding appears in the first paragraph.
pub(super) fn format(findings: &[Finding]) -> String {
    let mut groups: Vec<Vec<&Finding>> = Vec::new();
    for finding in findings {
        let mut candidates = groups.iter_mut();
        match candidates.find(|group| group[0].next_step == finding.next_step) {
            Some(group) => group.push(finding),
            None => groups.push(vec![finding]),
        }
    }
    groups.iter().map(|group| paragraph(group)).collect()
}

fn paragraph(group: &[&Finding]) -> String {
    let mut text = "\n".to_owned();
    let (listed, omitted) = group.split_at(group.len().min(PARAGRAPH_FINDINGS_MAX));
    for findings in listed.chunk_by(|a, b| a.why == b.why) {
        for finding in findings {
            let severity = match finding.severity {
                Severity::Critical => "Critical",
                Severity::Warning => "Warning",
                Severity::Info => "Note",
            };
            text += &line(severity, &finding.what);
        }
        text += &line("  Details", &findings[0].why);
    }
    if !omitted.is_empty() {
        let count = omitted.len();
        text += &format!("  The JSON output contains {count} more findings like these.\n");
    }
    text + &line("  Next step", &group[0].next_step)
}

/// Returns a labeled line, or an empty string if `text` is empty.
fn line(label: &str, text: &str) -> String {
    match text.trim_end_matches('.') {
        "" => String::new(),
        text => format!("{label}: {text}.\n"),
    }
}
