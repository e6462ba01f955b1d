use squorum_meta::command::NameMembers;
use squorum_meta::{Command, FeatureLevel, read};
use squorum_types::NodeId;

use crate::support::{apply, bootstrapped, entry};

#[test]
fn names_are_stored_from_feature_level_5_on() {
    let (store, mut meta) = bootstrapped();
    let mut run = |command| {
        apply(&store, &mut meta, &entry(1_000_001, &[command])).unwrap();
        read::membership(&store).unwrap()
    };
    let names = [(NodeId(12), "two"), (NodeId(99), "stranger")];
    let names = names.map(|(node, name)| (node, name.to_owned())).into();
    let command = Command::NameMembers(NameMembers { names });

    let unnamed = run(Command::RaiseFeatureLevel(FeatureLevel::at(4)));
    assert_eq!(run(command.clone()), unnamed);

    run(Command::RaiseFeatureLevel(FeatureLevel::at(5)));
    let named = run(command.clone());
    let names = named.members.iter().map(|member| member.name.as_str());
    assert!(names.eq(["", "two", ""]), "{named:?}");
    assert_eq!(run(command), named);
}

#[test]
fn only_new_and_valid_names_are_proposed() {
    let (store, _) = bootstrapped();
    let mut membership = read::membership(&store).unwrap();
    membership.members[0].name = "one".to_owned();
    let changes = |name: &str| {
        let reported = |node| (node == NodeId(11)).then(|| name.to_owned());
        NameMembers::for_changes(&membership, reported).map(|command| command.names)
    };
    assert_eq!(
        changes("new"),
        Some([(NodeId(11), "new".to_owned())].into())
    );
    for name in ["one", "", &"x".repeat(64)] {
        assert_eq!(changes(name), None, "{name}");
    }
}
