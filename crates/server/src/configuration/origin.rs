//! Lists the effective value and the source of each setting for `squorum config show`.

use std::path::PathBuf;

use clap::ArgMatches;
use clap::parser::ValueSource;

use super::choices::word;
use super::file::File;
use super::{Configuration, MIB, ServeArguments, ingress, push};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Setting {
    pub(crate) key: &'static str,
    pub(crate) value: String,
    /// The source of the value: a flag, an environment variable, a file, the default or the disk
    /// size.
    pub(crate) from: String,
}

/// Returns the settings that a node would start with. `arguments` must have been parsed from
/// `matches`.
pub(crate) fn settings(
    arguments: ServeArguments,
    matches: &ArgMatches,
) -> anyhow::Result<Vec<Setting>> {
    let file = arguments.config.clone();
    let in_file = file.as_deref().map(File::read).transpose()?;
    let given = arguments.with_defaults()?;
    let fitted = given.clone().fit_to_disk();
    let formatted = |it: &Configuration| {
        it.formatted()
            .into_iter()
            .chain(it.oidc.formatted())
            .chain(it.limits.formatted())
    };
    let settings = formatted(&given).zip(formatted(&fitted));
    let settings = settings.map(|((key, given), (_, value))| Setting {
        key,
        from: match value == given {
            true => origin(key, matches, file.as_ref().zip(in_file.as_ref())),
            false => "limited by disk size".to_owned(),
        },
        value,
    });
    Ok(settings.collect())
}

fn origin(key: &str, matches: &ArgMatches, file: Option<(&PathBuf, &File)>) -> String {
    match matches.value_source(&key.replace('-', "_")) {
        Some(ValueSource::CommandLine) => format!("--{key}"),
        Some(ValueSource::EnvVariable) => {
            format!("SQUORUM_{}", key.replace('-', "_").to_uppercase())
        }
        _ => match file.filter(|(_, file)| {
            file.has(key)
                || (key == "function" && file.has("functions"))
                || (key == "oidc-issuers" && file.has("oidc"))
        }) {
            Some((path, _)) => path.display().to_string(),
            None => "default".to_owned(),
        },
    }
}

/// Formats an optional path.
fn file(path: &Option<PathBuf>) -> String {
    let path = path.as_ref();
    path.map_or_else(String::new, |path| path.display().to_string())
}

impl Configuration {
    /// Returns the key and the formatted value of each setting, except for OIDC and the client limits.
    fn formatted(&self) -> Vec<(&'static str, String)> {
        let mib = |bytes: u64| (bytes / MIB).to_string();
        // Print "standard output" instead of `-`, because `squorum config show` already uses a
        // hyphen to mean that a value is not set.
        let audit_log = match file(&self.audit_log) {
            path if path == "-" => "standard output".to_owned(),
            path => path,
        };
        let (certificate, key) = match self.tls.clone() {
            Some(files) => (Some(files.certificate), Some(files.key)),
            None => (None, None),
        };
        let (kms_endpoint, kms_key) = match &self.kms {
            Some((address, key)) => (address.to_string(), key.clone()),
            None => (String::new(), String::new()),
        };
        let [listen, network, proxy_protocol, trusted_proxies] = ingress::formatted(&self.ingress);
        let [functions, push_allow] = push::formatted(&self.push);
        let replace_after = self.rebalance.replace_after.as_secs();
        let factor = self.replication_factor.map(|it| it.get().to_string());
        let round_trip_ms = self.time_limits.max_round_trip_ms();
        let snapshot_rate = self.snapshot_bytes_per_second_max.map(mib);
        let is_open = self.allow_unauthenticated.to_string();
        let unsubscribe = self.allow_unsigned_unsubscribe.to_string();
        vec![
            ("data-dir", self.data_dir.display().to_string()),
            ("name", self.name.clone()),
            ("resources", file(&self.resources)),
            ("log-format", word(self.log_format)),
            ("listen", listen),
            ("network", network),
            ("proxy-protocol", proxy_protocol),
            ("trusted-proxies", trusted_proxies),
            ("admin-listen", self.admin_listen.to_string()),
            ("console", word(self.console)),
            ("tls-certificate", file(&certificate)),
            ("tls-key", file(&key)),
            ("require-tls", self.require_tls.to_string()),
            ("allow-unauthenticated", is_open),
            ("allowed-hosts", self.allowed_hosts.join(",")),
            ("allow-unsigned-unsubscribe", unsubscribe),
            ("master-key-file", file(&self.master_key_file)),
            ("kms-endpoint", kms_endpoint),
            ("kms-key", kms_key),
            ("function", functions),
            ("push-allow", push_allow),
            ("cluster-listen", self.cluster_listen.to_string()),
            ("cluster-secret-file", file(&self.cluster_secret_file)),
            ("cluster-tls-directory", file(&self.cluster_tls_directory)),
            ("advertise", self.advertise.clone()),
            ("seeds", self.seeds.join(",")),
            ("audit-log", audit_log),
            ("root-credentials-file", file(&self.root_credentials_file)),
            ("public-url", self.public_url.clone().unwrap_or_default()),
            ("shards", self.shards.to_string()),
            ("replication-factor", factor.unwrap_or_default()),
            ("max-round-trip-ms", round_trip_ms.to_string()),
            ("stop-wait-seconds", self.stop_wait.as_secs().to_string()),
            ("replace-after", replace_after.to_string()),
            ("zone", self.zone.clone()),
            ("memtable-mib", mib(self.memtable_bytes as u64)),
            ("block-cache-mib", mib(self.block_cache_bytes as u64)),
            ("log-tail-mib", mib(self.log_tail_bytes as u64)),
            ("checkpoint-mib", mib(self.checkpoint_bytes)),
            ("log-retention-mib", mib(self.log_retention_bytes)),
            ("snapshot-mib-per-second", snapshot_rate.unwrap_or_default()),
            (
                "immediate-recreate-and-purge",
                self.immediate_recreate_and_purge.to_string(),
            ),
            ("auto-create-queues", self.auto_create_queues.to_string()),
            ("accept-loss", self.accept_loss.to_string()),
        ]
    }
}
