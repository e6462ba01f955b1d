//! Content negotiation between OpenMetrics and the Prometheus text format.

use std::borrow::Cow;
use std::fmt::Write;

use squorum_types::printable;

/// The exposition format of a scrape response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    OpenMetrics,
    /// Version 0.0.4 of the Prometheus text format, for scrapers that do not support OpenMetrics.
    Text,
}

impl Format {
    /// Selects the format for an `Accept` header. OpenMetrics is used unless the header lists
    /// `text/plain` and does not list OpenMetrics.
    pub(crate) fn accepted(accept: &str) -> Format {
        let accepts = |kind: &str| {
            let kinds = accept
                .split(',')
                .filter_map(|range| range.split(';').next());
            kinds.map(str::trim).any(|it| it.eq_ignore_ascii_case(kind))
        };
        if accepts("text/plain") && !accepts("application/openmetrics-text") {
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

    /// Converts OpenMetrics text to this format.
    pub(super) fn encoded(self, open_metrics: String) -> String {
        // The encoder escapes only quotes, backslashes and line feeds in label values, so the
        // remaining control characters must be escaped separately.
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

/// Converts OpenMetrics text to the Prometheus text format.
///
/// In the older format, `HELP` and `TYPE` lines use the full series name including its suffix, and
/// the `info` type does not exist.
fn to_text(open_metrics: &str) -> String {
    let mut text = String::with_capacity(open_metrics.len());
    let mut help = "";
    for line in open_metrics.lines() {
        if let Some(described) = line.strip_prefix("# HELP ") {
            // Save the help text for later. We can't write the `HELP` line yet, because it includes
            // the metric name's suffix. The suffix depends on the metric type, which we won't know
            // until we read the next line.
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
            // Writing to a `String` cannot fail.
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
    fn the_format_follows_the_accept_header() {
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
    fn the_text_format_describes_series_by_their_full_name() {
        let open_metrics = "\
            # HELP a_build The program.\n# TYPE a_build info\na_build_info{version=\"1\"} 1\n\
            # HELP a_sends Sends.\n# TYPE a_sends counter\na_sends_total 3\n\
            # HELP a_room_bytes Room.\n# TYPE a_room_bytes gauge\n# UNIT a_room_bytes bytes\n\
            a_room_bytes 5\n# EOF\n";
        let text = "\
            # HELP a_build_info The program.\n# TYPE a_build_info gauge\na_build_info{version=\"1\"} 1\n\
            # HELP a_sends_total Sends.\n# TYPE a_sends_total counter\na_sends_total 3\n\
            # HELP a_room_bytes Room.\n# TYPE a_room_bytes gauge\na_room_bytes 5\n";
        assert_eq!(Format::Text.encoded(open_metrics.to_owned()), text);
    }
}
