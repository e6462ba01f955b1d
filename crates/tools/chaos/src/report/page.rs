//! The HTML report. It has no scripts and loads nothing, so it opens from an email or a CI artifact.

use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::{chart, headline, label, notes, tables};
use crate::analysis::Analysis;
use crate::history::History;
use crate::text::count;

pub(crate) fn html(analysis: &Analysis<'_>) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                title { (label(analysis)) ": Squorum chaos test" }
                style { (PreEscaped(include_str!("style.css"))) }
            }
            body { main {
                (summary(analysis))
                section { (chart::draw(analysis.history)) }
                (violations(analysis))
                h2 { "Faults" }
                p.note {
                    "A stall is a period in which a queue acknowledged no send at any endpoint. A client "
                    "that is connected to a hung node waits longer, until its own timeout. A send counts as "
                    "failed only if it would also have failed with an SDK's default retries. Recovery is "
                    "the time from the end of the fault until every endpoint works again."
                }
                section { (tables::faults(analysis)) }
                h2 { "An account of every message" }
                section { (tables::messages(analysis)) }
                h2 { "Rules" }
                section { (tables::rules(analysis)) }
                h2 { "What was not tested" }
                (limits(analysis.history))
            } }
        }
    };
    page.into_string()
}

fn summary(analysis: &Analysis<'_>) -> Markup {
    let (history, run) = (analysis.history, &analysis.history.run);
    html! {
        header {
            p { span.badge.(label(analysis).to_lowercase()) { (label(analysis)) } b { "Squorum chaos test" } }
            h1 { (headline(analysis)) }
            @for doubt in &analysis.doubts { p.inconclusive { b { (doubt) } } }
            @for note in notes(analysis) { p { (note) } }
            p.note {
                @if let Some(seed) = run.seed { "Three temporary nodes, seed " (seed) }
                @else { "An existing cluster" }
                " · " (count(history.calls.len(), "call")) (format!(" in {:.0} s", history.end()))
                " · squorum " (run.version) " on " (run.machine) " · " (run.date)
            }
        }
    }
}

fn violations(analysis: &Analysis<'_>) -> Markup {
    html! {
        @for (rule, violated) in &analysis.violations.by_rule {
            h2.violated { (count(violated.count, "violation")) " of the rule “" (rule.name) "”" }
            p.note {
                "Requirement: " (rule.statement)
                @if violated.count > violated.examples.len() {
                    " Only " (violated.examples.len()) " violations are shown."
                }
            }
            @for example in &violated.examples {
                p { (example.text) }
                @if !example.calls.is_empty() { section { (tables::calls(&example.calls)) } }
            }
        }
    }
}

fn limits(history: &History) -> Markup {
    html! {
        ul {
            @if history.run.seed.is_none() {
                li { b { "Faults that are not in the plan. " }
                    "In particular, killing a process or a container does not test a power failure." }
            } @else {
                li { b { "Power failures. " }
                    "A killed process keeps its page cache, so this run does not show that data was synced." }
                li { b { "Disks and clocks. " } "No disk was made full, slow or corrupt, and no clock was changed." }
                li { b { "A real deployment. " }
                    "The nodes shared one machine and ran without authentication, TLS or encryption at rest." }
                li { b { "Slower networks. " }
                    "Squorum supports round trips of up to 100 ms between nodes, and stops serving at 200 ms." }
            }
            li { b { "Overlapping faults. " } "The cluster recovered from each fault before the next one." }
            li { b { "Peak load. " } "The producers sent " (history.run.rate)
                " small messages per second, and probes added 20 per second for each endpoint." }
            li { b { "Other features. " }
                "The workload used no topics, functions, dead-letter queues, delays or visibility changes." }
            @if history.application.is_some() {
                li { b { "The application's messages. " } "Only its exit code was checked." }
            }
        }
    }
}
