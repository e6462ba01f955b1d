//! Names that parts of Squorum had in `SQUORUM_LOG`: they still work.

/// The names that modules had in released versions, and their current names.
const FORMER: [(&str, &str); 21] = [
    ("squorum::admin_answer", "squorum_admin::routes"),
    ("squorum::admin_peek", "squorum_admin::routes::messages"),
    ("squorum::admin_server", "squorum_http"),
    ("squorum_aws::access", "squorum_pipeline"),
    ("squorum_aws::front_end", "squorum_pipeline::call"),
    ("squorum_aws::server", "squorum_http"),
    ("squorum_node::cluster", "squorum_cluster"),
    (
        "squorum_node::checkpointer",
        "squorum_node::workers::checkpointer",
    ),
    (
        "squorum_node::controller",
        "squorum_node::workers::controller",
    ),
    (
        "squorum_node::gateway::client",
        "squorum_node::proposals::leader",
    ),
    (
        "squorum_node::hand_over",
        "squorum_node::workers::hand_over",
    ),
    (
        "squorum_node::membership",
        "squorum_node::workers::membership",
    ),
    ("squorum_node::meta", "squorum_node::proposals::meta"),
    ("squorum_node::mover", "squorum_node::workers::mover"),
    ("squorum_node::pump", "squorum_node::workers::pump"),
    ("squorum_node::service", "squorum_node::operations"),
    (
        "squorum_node::shard::proposer",
        "squorum_node::proposals::proposer",
    ),
    (
        "squorum_node::shard::route",
        "squorum_node::proposals::route",
    ),
    (
        "squorum_node::shard::session",
        "squorum_node::proposals::session",
    ),
    (
        "squorum_node::shard::ticker",
        "squorum_node::workers::ticker",
    ),
    ("squorum_node::watchdog", "squorum_node::workers::watchdog"),
];

/// The present names that a directive for `target` has to name as well.
pub(super) fn new_names(target: &str) -> impl Iterator<Item = String> {
    FORMER.into_iter().filter_map(move |(former, name)| {
        let renamed = match target.strip_prefix(former) {
            Some(rest) if rest.is_empty() || rest.starts_with("::") => format!("{name}{rest}"),
            _ if former.starts_with(target) => name.to_owned(),
            _ => return None,
        };
        // A directive is for all that begins with what it names.
        (!renamed.starts_with(target)).then_some(renamed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(target: &str) -> Vec<String> {
        new_names(target).collect()
    }

    #[test]
    fn former_names_lead_to_the_new_ones() {
        assert_eq!(of("squorum_node"), ["squorum_cluster"]);
        assert_eq!(
            of("squorum_node::cluster::gossip"),
            ["squorum_cluster::gossip"]
        );
        assert_eq!(of("squorum_node::pump"), ["squorum_node::workers::pump"]);
        assert_eq!(of("squorum_log"), [""; 0]);
        assert_eq!(of("squorum"), [""; 0]);
    }
}
