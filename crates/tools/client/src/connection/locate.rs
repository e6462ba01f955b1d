//! Chooses the address of one port, so that all commands in a shell reach the same cluster.

use squorum_admin_api::identity::NodeIdentity;

use crate::Address;
use crate::credentials::endpoint_address;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Port {
    Sqs,
    Admin,
}

impl Port {
    pub(super) fn other(self) -> Port {
        self.choose(Port::Admin, Port::Sqs)
    }

    pub(super) fn flag(self) -> &'static str {
        self.choose("--endpoint-url", "--admin")
    }

    pub(super) fn default_address(self) -> Address {
        Address {
            is_encrypted: false,
            host: "localhost".to_owned(),
            port: self.choose(9324, 9325),
        }
    }

    pub(super) fn parse(self, url: &str) -> Result<Address, String> {
        let default = self.default_address();
        let address = match self {
            Port::Sqs => endpoint_address(url.trim()),
            Port::Admin => Address::parse(url.trim(), |_| default.port),
        };
        address.ok_or_else(|| format!("must be a URL such as {default}"))
    }

    fn choose<T>(self, sqs: T, admin: T) -> T {
        if self == Port::Sqs { sqs } else { admin }
    }
}

/// The addresses that a flag or a variable gives for one port. There is at least one.
#[derive(Clone, Debug)]
pub(super) struct Named {
    pub(super) source: &'static str,
    pub(super) addresses: Vec<Address>,
}

/// Fails if any two of the addresses lead to running nodes of different clusters.
pub(super) fn check_one_cluster(
    all: &[Named],
    identify: impl Fn(&Address) -> Option<NodeIdentity>,
) -> Result<(), String> {
    let all = all
        .iter()
        .flat_map(|it| it.addresses.iter().map(|address| (it.source, address)));
    if all.clone().count() < 2 {
        return Ok(());
    }
    let mut nodes =
        all.filter_map(|(source, address)| Some((source, identify(address)?.cluster, address)));
    let describe =
        |(source, cluster, address)| format!("{source} names the cluster {cluster} at {address}");
    match nodes
        .next()
        .and_then(|first| Some((nodes.find(|it| it.1 != first.1)?, first)))
    {
        Some((second, first)) => Err(format!(
            "{}, but {}; correct or remove one of them",
            describe(first),
            describe(second)
        )),
        None => Ok(()),
    }
}

/// Returns the addresses of `port`, given what the user has named for it and for the other port.
/// `hint` is a variable that a flag has overridden. It is used only if it names the same cluster.
pub(super) fn locate(
    port: Port,
    own: Option<Named>,
    other: Option<Named>,
    hint: Option<Named>,
    identify: impl Fn(&Address) -> Option<NodeIdentity>,
) -> Result<Vec<Address>, String> {
    let Some(other) = other else {
        return Ok(own.map_or_else(|| vec![port.default_address()], |it| it.addresses));
    };
    let (known, source) = (&other.addresses[0], other.source);
    let cluster_at = |address: &Address| Some(identify(address)?.cluster);
    if let Some(own) = own {
        return Ok(own.addresses);
    }
    let at = |port| Address {
        port,
        ..known.clone()
    };
    let found = match identify(known) {
        Some(node) => {
            let wanted = port.choose(node.sqs_port, node.admin_port);
            let given = port.choose(node.admin_port, node.sqs_port);
            // Containers and tunnels usually shift both ports by the same amount.
            let shifted = known.port.wrapping_sub(given).wrapping_add(wanted);
            let hinted = hint.into_iter().flat_map(|it| it.addresses);
            let nearby = [at(shifted), at(wanted)].into_iter();
            let mut candidates = nearby.chain(hinted).chain([port.default_address()]);
            candidates.find(|it| cluster_at(it).as_ref() == Some(&node.cluster))
        }
        // The node may be starting or stopped, or it may not have been upgraded yet.
        None => (known.port == port.other().default_address().port)
            .then(|| at(port.default_address().port)),
    };
    found.map(|address| vec![address]).ok_or_else(|| {
        format!(
            "cannot find the {} port that belongs to {known}, which {source} names; check that \
             this is a running Squorum node, or add {}",
            port.choose("SQS", "admin"),
            port.flag()
        )
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    /// Each node listens on the default ports, and is published at the given ones.
    const NODES: [(&str, &str, [u16; 2]); 4] = [
        ("local", "localhost", [9324, 9325]),
        ("staging", "localhost", [19324, 19325]),
        ("production", "production", [9324, 9325]),
        ("proxied", "proxied", [443, 8080]),
    ];

    fn identify(address: &Address) -> Option<NodeIdentity> {
        let mut nodes = NODES.iter();
        let node = nodes.find(|it| it.1 == address.host && it.2.contains(&address.port))?;
        Some(NodeIdentity {
            cluster: node.0.to_owned(),
            sqs_port: 9324,
            admin_port: 9325,
            public_url: None,
        })
    }

    fn named(authority: &str) -> Option<Named> {
        Some(Named {
            source: "it",
            addresses: vec![endpoint_address(&format!("http://{authority}"))?],
        })
    }

    fn admin(own: &str, other: &str, hint: &str) -> Result<String, String> {
        let found = locate(Port::Admin, named(own), named(other), named(hint), identify)?;
        Ok(found[0].authority())
    }

    #[test]
    fn the_other_port_is_found_or_the_command_stops() {
        assert_eq!(admin("", "", "").unwrap(), "localhost:9325");
        assert_eq!(admin("", "localhost:19324", "").unwrap(), "localhost:19325");
        assert_eq!(admin("", "stopped:9324", "").unwrap(), "stopped:9325");
        assert_eq!(
            admin("", "proxied:443", "proxied:8080").unwrap(),
            "proxied:8080"
        );
        assert!(admin("", "proxied:443", "production:9325").is_err());
        assert!(admin("", "localhost:4566", "").is_err());
    }

    #[test]
    fn admin_urls_need_a_scheme_and_default_to_port_9325() {
        let parse = |text: &str| Port::Admin.parse(text).map(|url| url.to_string());
        assert_eq!(parse("http://a:1").unwrap(), "http://a:1");
        assert_eq!(parse("http://a/").unwrap(), "http://a:9325");
        assert_eq!(parse("http://[::1]:2").unwrap(), "http://[::1]:2");
        assert_eq!(parse("https://a").unwrap(), "https://a:9325");
        for invalid in [
            "",
            "a",
            "a:9325",
            "ftp://a:1",
            "http://a:1/status",
            "http://:1",
        ] {
            assert!(parse(invalid).is_err(), "{invalid}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn the_two_ports_never_belong_to_different_clusters(nodes in [0..5_usize, 0..5, 0..5]) {
            let name = |node: usize, port: Port| {
                let (_, host, ports) = NODES.get(node)?;
                named(&format!("{host}:{}", ports[port as usize]))
            };
            let given = [name(nodes[0], Port::Sqs), name(nodes[1], Port::Admin)];
            let check = check_one_cluster(&Vec::from_iter(given.into_iter().flatten()), identify);
            let differ = nodes[0] != nodes[1] && nodes[0].max(nodes[1]) < NODES.len();
            prop_assert_eq!(check.is_err(), differ);
            let clusters = [Port::Sqs, Port::Admin].map(|port| {
                let [own, other] = [port, port.other()].map(|it| name(nodes[it as usize], it));
                let found = locate(port, own, other, name(nodes[2], port), identify).ok()?;
                Some(identify(&found[0]).unwrap().cluster)
            });
            if let ([Some(sqs), Some(admin)], Ok(())) = (clusters, check) {
                prop_assert_eq!(sqs, admin);
            }
        }
    }
}
