#![allow(clippy::unwrap_used)]

use clap::Parser;

use super::*;

#[test]
fn flags_override_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("squorum.toml");
    std::fs::write(
        &path,
        "listen = \"0.0.0.0:1\"\nshards = 3\nmemtable-mib = 9\n\
         immediate-recreate-and-purge = true\n",
    )
    .unwrap();
    let arguments = ServeArguments {
        config: Some(path.clone()),
        shards: Some(4),
        ..ServeArguments::default()
    };
    let configuration = arguments.resolve().unwrap();
    let [listener] = &configuration.ingress.listeners[..] else {
        panic!("{:?}", configuration.ingress);
    };
    assert_eq!(*listener, "0.0.0.0:1".parse::<SocketAddr>().unwrap().into());
    assert_eq!(configuration.shards, 4);
    assert_eq!(configuration.memtable_bytes as u64, 9 * MIB);
    assert!(configuration.immediate_recreate_and_purge);
    assert_eq!(configuration.data_dir, PathBuf::from(DATA_DIR_DEFAULT));

    let everywhere = ServeArguments {
        cluster_listen: Some("0.0.0.0:9326".parse().unwrap()),
        seeds: vec!["a:9326".to_owned()],
        ..ServeArguments::default()
    };
    let error = everywhere.clone().resolve().unwrap_err().to_string();
    assert!(error.contains("--advertise"), "{error}");
    let advertised = ServeArguments {
        advertise: Some("a:9326".to_owned()),
        allow_unauthenticated: Some(true),
        ..everywhere
    };
    assert_eq!(advertised.resolve().unwrap().advertise, "a:9326");

    std::fs::write(&path, "listne = 1\n").unwrap();
    let arguments = ServeArguments {
        config: Some(path),
        ..ServeArguments::default()
    };
    let error = format!("{:#}", arguments.resolve().unwrap_err());
    assert!(error.contains("listne"), "{error}");
}

#[test]
fn numbers_have_the_same_ranges_in_the_file_as_on_the_command_line() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("squorum.toml");
    for (key, too_small, too_large) in [
        ("shards", 0, 257),
        ("replace-after", 0, 31_536_001),
        ("memtable-mib", 7, 65_537),
        ("block-cache-mib", 7, 65_537),
        ("log-tail-mib", 7, 65_537),
        ("checkpoint-mib", 0, 65_537),
        ("log-retention-mib", 0, 1_048_577),
        ("snapshot-mib-per-second", 0, 65_537),
        ("max-queues-per-account", 0, 1_000_000_001),
        ("max-topics-per-account", 0, 1_000_000_001),
        ("max-stored-mib-per-account", 0, 1_000_000_001),
        ("max-requests-per-second", 0, 1_000_000_001),
        ("max-connections-per-address", 0, 1_000_000_001),
        ("connection-memory-mib", 15, 65_537),
    ] {
        let (least, most) = (too_small + 1, too_large - 1);
        for value in [too_small, least, most, too_large] {
            std::fs::write(&path, format!("{key} = {value}\n")).unwrap();
            let arguments = ServeArguments {
                config: Some(path.clone()),
                ..ServeArguments::default()
            };
            let error = arguments.resolve().err().map(|error| error.to_string());
            let name = path.display();
            let expected = format!(
                "invalid configuration file {name}\n{name}:1: invalid value {value} for {key}: must \
                 be from {least} to {most}"
            );
            let is_within = (least..=most).contains(&value);
            assert_eq!(error, (!is_within).then_some(expected));
            let flag = format!("--{key}={value}");
            let parsed = Parsed::try_parse_from(["serve", &flag]);
            assert_eq!(parsed.is_ok(), is_within, "{flag}");
        }
    }
}

#[derive(Debug, clap::Parser)]
struct Parsed {
    #[command(flatten)]
    arguments: ServeArguments,
}

#[test]
fn endpoints_have_names_networks_and_proxies() {
    let given = Parsed::parse_from([
        "serve",
        "--listen=127.0.0.1:1, inside=0.0.0.0:2",
        "--listen=inside=[::]:2,vpce-1=127.0.0.1:3",
        "--network=inside=office,vpce-9=lab",
        "--proxy-protocol=inside",
        "--trusted-proxies=10.1.2.3/8,192.0.2.1,::ffff:198.51.100.0/120,fd00::/8,",
    ]);
    let file = "listen = [\"127.0.0.1:1\", \"inside=0.0.0.0:2\", \"inside=[::]:2\", \"vpce-1=127.0.0.1:3\"]\n\
                network = \"inside=office,vpce-9=lab\"\n\
                proxy-protocol = \"inside\"\n\
                trusted-proxies = [\"10.0.0.0/8\", \"192.0.2.1\", \"198.51.100.0/24\", \"fd00::/8\"]\n";
    for arguments in [
        given.arguments,
        File::parse(String::new(), file).unwrap().settings,
    ] {
        let ingress = arguments.resolve().unwrap().ingress;
        let listeners = ingress.listeners.iter().map(|listener| {
            let (name, network) = (listener.name.as_deref(), listener.network.as_deref());
            (
                listener.address.port(),
                name,
                network,
                listener.requires_proxy_header,
            )
        });
        let expected = [
            (1, None, None, false),
            (2, Some("inside"), Some("office"), true),
            (2, Some("inside"), Some("office"), true),
            (3, Some("vpce-1"), None, false),
        ];
        assert_eq!(listeners.collect::<Vec<_>>(), expected);
        assert_eq!(ingress.networks["vpce-9"].as_ref(), "lab");
        let formatted = [
            "127.0.0.1:1,inside=0.0.0.0:2,inside=[::]:2,vpce-1=127.0.0.1:3",
            "inside=office,vpce-9=lab",
            "inside",
            "10.0.0.0/8,192.0.2.1/32,198.51.100.0/24,fd00::/8",
        ];
        assert_eq!(ingress::formatted(&ingress), formatted);
    }
}

#[test]
fn endpoint_errors_include_an_example() {
    let long = format!("--listen={}=127.0.0.1:1", "a".repeat(64));
    for (flag, expected) in [
        ("--listen=9324", "for example 127.0.0.1:9324"),
        (
            "--listen=in_side=127.0.0.1:1",
            "for example inside=127.0.0.1:1",
        ),
        ("--listen==127.0.0.1:1", "for example inside=127.0.0.1:1"),
        (&long, "for example inside=127.0.0.1:1"),
        ("--network=inside", "for example inside=office"),
        (
            "--network=inside=a,inside=b",
            "\"inside\" is assigned to more than one network",
        ),
        (
            "--proxy-protocol=inside",
            "such as \"balanced\" for balanced=",
        ),
        ("--trusted-proxies=10.0.0.0/33", "for example 10.0.0.0/8"),
    ] {
        let given = Parsed::parse_from(["serve", flag]);
        let error = format!("{:#}", given.arguments.resolve().unwrap_err());
        assert!(error.contains(expected), "{flag}: {error}");
    }
}

#[test]
fn accept_loss_is_rejected_with_seeds() {
    let alone = ServeArguments {
        accept_loss: true,
        ..ServeArguments::default()
    };
    assert!(alone.clone().resolve().unwrap().accept_loss);
    let member = ServeArguments {
        seeds: vec!["a:9326".to_owned()],
        ..alone
    };
    let error = member.resolve().unwrap_err().to_string();
    assert!(error.contains("--accept-loss"), "{error}");
}

#[test]
fn the_replication_factor_and_the_zone_are_validated() {
    let resolve = |flag: &str| Parsed::parse_from(["serve", flag]).arguments.resolve();
    let factor = resolve("--replication-factor=5")
        .unwrap()
        .replication_factor;
    assert_eq!(factor, Some(ReplicationFactor::Five));
    assert_eq!(resolve("--zone=eu-west-1a").unwrap().zone, "eu-west-1a");
    for (flag, expected) in [
        ("--replication-factor=4", "must be 3 or 5"),
        ("--replication-factor=0", "must be 3 or 5"),
        ("--zone=rack 1", "for zone: expected 1 to 63 letters"),
    ] {
        let error = resolve(flag).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
