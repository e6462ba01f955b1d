//! What `SQUORUM_LOG` asks for.
//!
//! A level without a name is for Squorum itself. What it is built from says hundreds of things for each
//! message, which drown the rest: at its debug level it is heard only where it is named.

use tracing::level_filters::LevelFilter;

use super::former_targets::new_names;

/// Where nothing is asked for, or nothing that can be understood.
pub(super) const DEFAULT: &str = "info,openraft=error,openraft::core::heartbeat=off,openraft::raft::api::management=off,aws_=off";

/// Parts that are quieter than the rest even at `info`: openraft warns of every heartbeat that does not
/// arrive, where the gossip says once that a member is not heard, and calls it an error when a new leader
/// interrupts a change of members, which is tried again. The AWS SDK logs every credential lookup and
/// retry, whose outcome Squorum reports once.
const QUIETER: [(&str, LevelFilter); 4] = [
    ("openraft", LevelFilter::ERROR),
    ("openraft::core::heartbeat", LevelFilter::OFF),
    ("openraft::raft::api::management", LevelFilter::OFF),
    ("aws_", LevelFilter::OFF),
];

/// The directives for `tracing` that `given` stands for.
pub(super) fn of(given: &str) -> String {
    let given = with_new_names(given);
    let given = given.iter().map(String::as_str);
    let (levels, named): (Vec<_>, Vec<_>) = given
        .filter(|directive| !directive.is_empty())
        .partition(|directive| level(directive).is_some());
    // Of several, the last one counts, as everywhere.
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

/// The given directives. Those that use a former name are repeated before them with the present name,
/// the least exact first.
fn with_new_names(given: &str) -> Vec<String> {
    let given: Vec<&str> = given.split(',').map(str::trim).collect();
    let mut renamed = Vec::new();
    for directive in given.iter().filter(|directive| level(directive).is_none()) {
        let target = target(directive);
        let rest = &directive[target.len()..];
        renamed.extend(new_names(target).map(|name| (target.len(), format!("{name}{rest}"))));
    }
    renamed.sort_by_key(|(exactness, _)| *exactness);
    let renamed = renamed.into_iter().map(|(_, directive)| directive);
    renamed
        .chain(given.into_iter().map(str::to_owned))
        .collect()
}

/// The level, if the directive is nothing but a level.
fn level(directive: &str) -> Option<LevelFilter> {
    directive.parse().ok()
}

/// What a directive names: all that begins with it.
fn target(directive: &str) -> &str {
    let end = directive.find(['=', '[']);
    &directive[..end.unwrap_or(directive.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_is_for_squorum_and_others_are_heard_where_they_are_named() {
        let quiet = "openraft=error,openraft::core::heartbeat=off,openraft::raft::api::management=off,aws_=off";
        for (given, expected) in [
            ("", DEFAULT.to_owned()),
            ("debug", format!("info,squorum=debug,{quiet}")),
            ("info", format!("info,squorum=info,{quiet}")),
            ("warn", format!("warn,squorum=warn,{quiet}")),
            (
                "info,squorum_node=debug",
                format!("info,squorum=info,{quiet},squorum_cluster=debug,squorum_node=debug"),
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
                "info,squorum=info,openraft=error,openraft::raft::api::management=off,aws_=off,openraft::core=info"
                    .to_owned(),
            ),
            // What the first release did with these, too: nothing else is heard.
            (
                "squorum_node=debug",
                "squorum_cluster=debug,squorum_node=debug".to_owned(),
            ),
            (
                "squorum_node::cluster=off,squorum_node=debug",
                "squorum_cluster=debug,squorum_cluster=off,squorum_node::cluster=off,squorum_node=debug"
                    .to_owned(),
            ),
        ] {
            assert_eq!(of(given), expected, "{given}");
        }
    }
}
