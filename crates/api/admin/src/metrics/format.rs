//! The two formats that scrapers ask for.

use std::borrow::Cow;
use std::fmt::Write;

use squorum_types::printable;

/// How a scrape is written down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    OpenMetrics,
    /// Version 0.0.4 of Prometheus' own format, for scrapers that do not know OpenMetrics.
    Text,
}

impl Format {
    /// What an `Accept` header asks for. OpenMetrics unless only the older one will do.
    pub(crate) fn accepted(accept: &str) -> Format {
        let takes = |kind: &str| {
            let kinds = accept
                .split(',')
                .filter_map(|range| range.split(';').next());
            kinds.map(str::trim).any(|it| it.eq_ignore_ascii_case(kind))
        };
        if takes("text/plain") && !takes("application/openmetrics-text") {
            Format::Text
        } else {
            Format::OpenMetrics
        }
    }

    pub(crate) fn content_type(self) -> &'static str {
        match self {
            Format::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            Format::Text => "text/plain; version=0.0.4; charset=utf-8",
        }
    }

    /// Writes OpenMetrics text in this format.
    pub(super) fn written(self, open_metrics: String) -> String {
        // The encoder escapes only quotes, backslashes and line feeds in labels.
        let open_metrics = match printable::metrics(&open_metrics) {
            Cow::Owned(escaped) => escaped,
            Cow::Borrowed(_) => open_metrics,
        };
        match self {
            Format::OpenMetrics => open_metrics,
            Format::Text => to_text(&open_metrics),
        }
    }
}

/// Turns OpenMetrics into Prometheus' own format, where descriptions name series, not metrics, and
/// kinds are fewer.
fn to_text(open_metrics: &str) -> String {
    let mut text = String::with_capacity(open_metrics.len());
    let mut help = "";
    for line in open_metrics.lines() {
        if let Some(described) = line.strip_prefix("# HELP ") {
            // The series' name depends on the kind, which comes next.
            help = described.split_once(' ').map_or("", |(_, help)| help);
        } else if let Some((name, kind)) = line
            .strip_prefix("# TYPE ")
            .and_then(|described| described.split_once(' '))
        {
            let (suffix, kind) = match kind {
                "counter" => ("_total", "counter"),
                "info" => ("_info", "gauge"),
                kind => ("", kind),
            };
            // Writing to memory does not fail.
            let _ = writeln!(text, "# HELP {name}{suffix} {help}");
            let _ = writeln!(text, "# TYPE {name}{suffix} {kind}");
        } else if !line.starts_with('#') {
            text.push_str(line);
            text.push('\n');
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrapers_get_what_they_can_read() {
        for (accept, format) in [
            ("", Format::OpenMetrics),
            ("*/*", Format::OpenMetrics),
            ("text/plain;version=0.0.4", Format::Text),
            (
                "text/plain; version=0.0.4; charset=utf-8, */*;q=0.1",
                Format::Text,
            ),
            (
                "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3",
                Format::OpenMetrics,
            ),
        ] {
            assert_eq!(Format::accepted(accept), format, "{accept}");
        }
    }

    #[test]
    fn the_older_format_names_series() {
        let open_metrics = "\
            # HELP a_build The program.\n# TYPE a_build info\na_build_info{version=\"1\"} 1\n\
            # HELP a_sends Sends.\n# TYPE a_sends counter\na_sends_total 3\n\
            # HELP a_room_bytes Room.\n# TYPE a_room_bytes gauge\n# UNIT a_room_bytes bytes\n\
            a_room_bytes 5\n# EOF\n";
        let text = "\
            # HELP a_build_info The program.\n# TYPE a_build_info gauge\na_build_info{version=\"1\"} 1\n\
            # HELP a_sends_total Sends.\n# TYPE a_sends_total counter\na_sends_total 3\n\
            # HELP a_room_bytes Room.\n# TYPE a_room_bytes gauge\na_room_bytes 5\n";
        assert_eq!(Format::Text.written(open_metrics.to_owned()), text);
    }
}
