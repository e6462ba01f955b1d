//! Which of a shard's messages prevent a restore.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Feature;

use crate::support::{Cluster, START_MS};

const LEVEL: u32 = Feature::UnusedShards.level();

fn raise(cluster: &mut Cluster, level: u32) {
    cluster.run(
        1,
        Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { level }),
    );
}

fn at_level(level: u32) -> Cluster {
    let mut cluster = Cluster::new(1, START_MS);
    raise(&mut cluster, level);
    cluster.configure(1, 1, Default::default());
    cluster
}

fn create_schedule(cluster: &mut Cluster, name: &str, is_replaceable: bool) -> Kind {
    let replace = proto::ReplaceNamed {
        partition: Some(proto::Partition { queue: 1, index: 0 }),
        version: 1,
        name: name.to_owned(),
        message: Some(proto::NewMessage {
            envelope: "schedule".into(),
            id: vec![1; 16].into(),
            ..Default::default()
        }),
        is_replaceable,
        ..Default::default()
    };
    cluster.run(1, Operation::ReplaceNamed(Box::new(replace)))
}

fn is_used(cluster: &Cluster) -> bool {
    cluster.shard(1).has_held_messages(&cluster.store).unwrap()
}

#[test]
fn only_the_data_of_clients_counts() {
    let mut cluster = at_level(LEVEL);
    create_schedule(&mut cluster, "declared", true);
    assert_eq!(cluster.receive(1, 1, 1).len(), 1);
    let conflict = create_schedule(&mut cluster, "declared", false);
    assert!(matches!(conflict, Kind::Rejected(_)) && !is_used(&cluster));

    let mut other = cluster.fork();
    create_schedule(&mut other, "reminder", false);
    assert!(is_used(&other));
    cluster.send(1, 1, &["mine"]);
    raise(&mut cluster, LEVEL);
    assert!(is_used(&cluster));
}

#[test]
fn everything_from_before_the_feature_level_counts() {
    let mut cluster = at_level(LEVEL - 1);
    create_schedule(&mut cluster, "declared", true);
    assert!(is_used(&cluster));
    raise(&mut cluster, LEVEL);
    assert!(is_used(&cluster));
}
