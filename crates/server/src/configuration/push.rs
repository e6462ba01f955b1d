//! The settings for outgoing calls: `function`, the `[functions.NAME]` tables and `push-allow`.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde::Deserialize;
use squorum_functions::{
    AllowedPrefix, EndpointUrl, Format, FunctionArn, FunctionSettings, PushSettings, mask_query,
    mask_secrets,
};
use squorum_types::{AccountId, Region};

use super::{Configuration, ServeArguments};

/// A `[functions.NAME]` table of the configuration file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) struct FunctionTable {
    url: Option<String>,
    format: Option<Format>,
    #[serde(default, deserialize_with = "super::values::seconds")]
    timeout: Option<u32>,
    concurrency: Option<u32>,
    sigv4_region: Option<String>,
    #[serde(default)]
    accounts: Vec<String>,
}

impl ServeArguments {
    pub(super) fn push(&self) -> anyhow::Result<PushSettings> {
        let mut urls = BTreeMap::new();
        for definition in &self.function {
            let parts = definition
                .split_once('=')
                .filter(|(name, _)| !name.contains('/'));
            // The text may be the rest of a secret in the previous URL, so it is not repeated.
            ensure!(
                urls.is_empty() || definition.contains("://"),
                "invalid value for function: expected NAME=URL; write a comma in a URL as %2C"
            );
            let (name, url) = parts.with_context(|| {
                format!(
                    "invalid value \"{}\" for function: expected NAME=URL, for example \
                     resize=http://localhost:8080/",
                    mask_secrets(definition)
                )
            })?;
            let is_new = urls.insert(name.trim(), url.trim()).is_none();
            ensure!(is_new, "the function {name} is defined more than once");
        }
        let mut tables = self.functions.clone();
        for (name, url) in urls {
            tables.entry(name.to_owned()).or_default().url = Some(url.to_owned());
        }
        let functions = tables.into_iter().map(|(name, table)| {
            let settings = table.resolve(&name);
            Ok((
                name.clone(),
                settings.with_context(|| format!("invalid function {name:?}"))?,
            ))
        });
        let allowed = self.push_allow.iter().map(|prefix| {
            let context = || format!("invalid value \"{}\" for push-allow", mask_query(prefix));
            AllowedPrefix::parse(prefix).with_context(context)
        });
        Ok(PushSettings {
            functions: functions.collect::<anyhow::Result<_>>()?,
            allowed: allowed.collect::<anyhow::Result<_>>()?,
            own_ports: Vec::new(),
        })
    }
}

impl FunctionTable {
    fn resolve(self, name: &str) -> anyhow::Result<FunctionSettings> {
        ensure!(
            FunctionArn::is_valid_name(name),
            "the name must consist of 1 to 64 letters, digits, hyphens and underscores"
        );
        let url = self
            .url
            .context("it has no URL; set url in its table, or use --function")?;
        let mut settings = FunctionSettings::new(EndpointUrl::parse(&url)?);
        settings.format = self.format.unwrap_or(settings.format);
        if let Some(seconds) = self.timeout {
            check_range("timeout", seconds, FunctionSettings::TIMEOUT_SECONDS)?;
            settings.timeout = Duration::from_secs(seconds.into());
        }
        if let Some(concurrency) = self.concurrency {
            check_range("concurrency", concurrency, FunctionSettings::CONCURRENCY)?;
            settings.concurrency = concurrency;
        }
        if let Some(region) = &self.sigv4_region {
            let context = "sigv4-region must be the name of a region, for example eu-west-1";
            settings.signing_region = Some(Region::parse(region).context(context)?);
        }
        for account in &self.accounts {
            let context = || format!("invalid account {account:?}: expected twelve digits");
            settings
                .accounts
                .push(AccountId::parse(account).with_context(context)?);
        }
        Ok(settings)
    }
}

fn check_range(key: &str, value: u32, range: RangeInclusive<u32>) -> anyhow::Result<()> {
    let (start, end) = (range.start(), range.end());
    ensure!(
        range.contains(&value),
        "invalid value {value} for {key}: must be from {start} to {end}"
    );
    Ok(())
}

impl Configuration {
    /// Returns the settings for outgoing calls, including the ports that subscriptions must not call.
    pub(crate) fn push_settings(&self) -> PushSettings {
        let listeners = self.ingress.listeners.iter().map(|it| it.address);
        let peer = (!self.seeds.is_empty()).then_some(self.cluster_listen);
        let addresses = listeners.chain([self.admin_listen.address]).chain(peer);
        PushSettings {
            own_ports: addresses.map(|address| address.port()).collect(),
            ..self.push.clone()
        }
    }
}

/// Formats the values of `function` and `push-allow`. Secrets in URLs are masked.
pub(super) fn formatted(settings: &PushSettings) -> [String; 2] {
    let functions = settings.functions.iter();
    let functions = functions.map(|(name, function)| format!("{name}={}", function.url));
    let allowed = settings.allowed.iter().map(ToString::to_string);
    [
        Vec::from_iter(functions).join(","),
        Vec::from_iter(allowed).join(","),
    ]
}
