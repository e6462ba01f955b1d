//! Translates `SQUORUM_LOG` into `tracing` filter directives.
//!
//! If a level such as `debug` is given without a target, it applies only to Squorum's own crates.
//! This is because our dependencies would log hundreds of events per message at `debug` level. A
//! dependency is limited to `info` unless a directive names it explicitly.

use tracing::level_filters::LevelFilter;

/// The directives to use if `SQUORUM_LOG` is unset or invalid.
pub(super) const DEFAULT: &str = "info,openraft=error,openraft::core::heartbeat=off,openraft::raft::api::management=off,openraft::raft::raft_inner=off,aws_=off";

/// Dependencies that are too noisy even at `info`, and the maximum log level for each.
///
/// openraft logs a warning for every missed heartbeat. We don't need these warnings, because the
/// gossip layer already logs once when a member becomes unreachable. openraft also logs an error
/// when a leader change interrupts a membership change, even though the membership change is then
/// retried. It does the same when a replica that has moved away stops during a call. If a group
/// really fails, Squorum logs that itself.
///
/// The AWS SDK logs every credential lookup and every retry. Only the final outcome matters, and
/// Squorum logs that itself.
const QUIETER: [(&str, LevelFilter); 5] = [
    ("openraft", LevelFilter::ERROR),
    ("openraft::core::heartbeat", LevelFilter::OFF),
    ("openraft::raft::api::management", LevelFilter::OFF),
    ("openraft::raft::raft_inner", LevelFilter::OFF),
    ("aws_", LevelFilter::OFF),
];

/// Expands the value of `SQUORUM_LOG` into a full list of `tracing` directives.
pub(super) fn expand(given: &str) -> String {
    let given = given.split(',').map(str::trim);
    let (levels, named): (Vec<_>, Vec<_>) = given
        .filter(|directive| !directive.is_empty())
        .partition(|directive| level(directive).is_some());
    // If several bare levels are given, the last one wins.
    let Some(level) = levels.last().and_then(|directive| level(directive)) else {
        return match named.is_empty() {
            true => DEFAULT.to_owned(),
            false => named.join(","),
        };
    };
    let mut directives = vec![
        level.min(LevelFilter::INFO).to_string(),
        format!("squorum={level}"),
    ];
    for (part, quieter) in QUIETER {
        let is_named = named
            .iter()
            .any(|directive| part.starts_with(target(directive)));
        if !is_named {
            directives.push(format!("{part}={}", level.min(quieter)));
        }
    }
    directives.extend(named.into_iter().map(str::to_owned));
    directives.join(",")
}

/// Parses a directive that consists of only a level.
fn level(directive: &str) -> Option<LevelFilter> {
    directive.parse().ok()
}

/// Returns the target of a directive. The directive applies to every module path with that prefix.
fn target(directive: &str) -> &str {
    let end = directive.find(['=', '[']);
    &directive[..end.unwrap_or(directive.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bare_level_applies_only_to_squorum() {
        let quiet = "openraft=error,openraft::core::heartbeat=off,openraft::raft::api::management=off,openraft::raft::raft_inner=off,aws_=off";
        for (given, expected) in [
            ("", DEFAULT.to_owned()),
            ("debug", format!("info,squorum=debug,{quiet}")),
            ("info", format!("info,squorum=info,{quiet}")),
            ("warn", format!("warn,squorum=warn,{quiet}")),
            (
                "info,squorum_node=debug",
                format!("info,squorum=info,{quiet},squorum_node=debug"),
            ),
            (
                "TRACE, h2=debug",
                format!("info,squorum=trace,{quiet},h2=debug"),
            ),
            (
                "off",
                format!("off,squorum=off,{}", quiet.replace("error", "off")),
            ),
            (
                "debug,openraft=debug",
                "info,squorum=debug,aws_=off,openraft=debug".to_owned(),
            ),
            (
                "info,openraft::core=info",
                "info,squorum=info,openraft=error,openraft::raft::api::management=off,openraft::raft::raft_inner=off,aws_=off,openraft::core=info"
                    .to_owned(),
            ),
            // If no default level is given, only the named targets are logged.
            ("squorum_node=debug", "squorum_node=debug".to_owned()),
        ] {
            assert_eq!(expand(given), expected, "{given}");
        }
    }
}
