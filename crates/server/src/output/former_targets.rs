//! Maps old module names to current ones, so that `SQUORUM_LOG` filters written for earlier
//! releases keep working.

/// The crates and modules that have been renamed since a release, as pairs of old and current
/// paths.
#[rustfmt::skip]
const ALIASES: &[(&str, &str)] = &[
    ("squorum::admin_answer", "squorum_admin::routes"),
    ("squorum::admin_peek", "squorum_admin::routes::messages"),
    ("squorum::admin_server", "squorum_http"),
    ("squorum::damage", "squorum::corruption"),
    ("squorum::ending", "squorum::shutdown"),
    ("squorum::greeting", "squorum::banner"),
    ("squorum::opening", "squorum::storage"),
    ("squorum::start_count", "squorum::incarnation"),
    ("squorum_aws::access", "squorum_pipeline"),
    ("squorum_aws::front_end", "squorum_pipeline::call"),
    ("squorum_aws::server", "squorum_http"),
    ("squorum_cluster::founding", "squorum_cluster::bootstrap"),
    ("squorum_cluster::roster", "squorum_cluster::membership"),
    ("squorum_cluster::starts", "squorum_cluster::incarnations"),
    ("squorum_iam", "squorum_policy"),
    ("squorum_kms", "squorum_aws_client::kms"),
    ("squorum_log::writer::room", "squorum_log::writer::space"),
    ("squorum_node::administration", "squorum_management::administration"),
    ("squorum_node::backup", "squorum_management::backup"),
    ("squorum_node::checkpointer", "squorum_node::workers::checkpointer"),
    ("squorum_node::cluster", "squorum_cluster"),
    ("squorum_node::controller", "squorum_node::workers::controller"),
    ("squorum_node::gateway::client", "squorum_node::proposals::leader"),
    ("squorum_node::groups", "squorum_node::replicas"),
    ("squorum_node::hand_over", "squorum_node::workers::leadership_transfer"),
    ("squorum_node::membership", "squorum_node::workers::membership"),
    ("squorum_node::meta", "squorum_node::proposals::meta"),
    ("squorum_node::monitor", "squorum_management::monitor"),
    ("squorum_node::mover", "squorum_node::workers::mover"),
    ("squorum_node::observe", "squorum_management::observe"),
    ("squorum_node::operations::sealing", "squorum_node::encryption"),
    ("squorum_node::proposals::meta::near_misses", "squorum_node::proposals::meta::region_mismatches"),
    ("squorum_node::proposals::outcome", "squorum_node::requests::outcome"),
    ("squorum_node::proposals::route", "squorum_node::shards::route"),
    ("squorum_node::proposals::session", "squorum_node::shards::session"),
    ("squorum_node::proposals::session::answers", "squorum_node::shards::session::responses"),
    ("squorum_node::proposals::work", "squorum_node::shards::work"),
    ("squorum_node::pump", "squorum_node::workers::outbox_relay"),
    ("squorum_node::replica_reads", "squorum_node::operations::replica_reads"),
    ("squorum_node::service", "squorum_node::operations"),
    ("squorum_node::shard::proposer", "squorum_node::proposals::proposer"),
    ("squorum_node::shard::route", "squorum_node::shards::route"),
    ("squorum_node::shard::session", "squorum_node::shards::session"),
    ("squorum_node::shard::ticker", "squorum_node::workers::ticker"),
    ("squorum_node::watchdog", "squorum_node::workers::watchdog"),
    ("squorum_node::workers::encrypter", "squorum_node::workers::tls_enforcer"),
    ("squorum_node::workers::feature_levels::keeper", "squorum_node::workers::feature_levels::upgrader"),
    ("squorum_node::workers::hand_over", "squorum_node::workers::leadership_transfer"),
    ("squorum_node::workers::pump", "squorum_node::workers::outbox_relay"),
    ("squorum_node::workers::resealer", "squorum_node::workers::key_rewrapper"),
    ("squorum_peer::encryption", "squorum_peer::tls"),
    ("squorum_sealing", "squorum_encryption"),
    ("squorum_secret_file", "squorum_encryption::secret_file"),
];

/// Returns the current names of any renamed modules that `target` refers to by an old name.
pub(super) fn new_names(target: &str) -> impl Iterator<Item = String> {
    ALIASES.iter().filter_map(move |&(former, name)| {
        let renamed = match target.strip_prefix(former) {
            Some(rest) if rest.is_empty() || rest.starts_with("::") => format!("{name}{rest}"),
            _ if former.starts_with(target) => name.to_owned(),
            _ => return None,
        };
        // Directives match by prefix. If the new name starts with `target`, the original directive
        // already matches it, so there is nothing to add.
        (!renamed.starts_with(target)).then_some(renamed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn released_targets_map_to_current_ones() {
        let names = |target| new_names(target).collect::<Vec<_>>();
        let of_node = names("squorum_node");
        assert!(of_node.contains(&"squorum_cluster".to_owned()));
        assert!(of_node.contains(&"squorum_management::backup".to_owned()));
        assert_eq!(
            names("squorum_node::cluster::gossip"),
            ["squorum_cluster::gossip"]
        );
        assert_eq!(
            names("squorum_node::pump"),
            ["squorum_node::workers::outbox_relay"]
        );
        assert_eq!(names("squorum_kms"), ["squorum_aws_client::kms"]);
        assert_eq!(
            names("squorum_kms::cache"),
            ["squorum_aws_client::kms::cache"]
        );
        assert_eq!(names("squorum_log"), [""; 0]);
        assert_eq!(names("squorum"), [""; 0]);
    }
}
