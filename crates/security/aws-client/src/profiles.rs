//! Reads the shared AWS credentials and config files and converts them to the syntax that
//! `aws-config` accepts.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use aws_runtime::env_config::file::{EnvConfigFileKind, EnvConfigFiles};
use thiserror::Error;

use crate::ini::{IniError, Section, parse_ini};

const DEFAULT_PROFILE: &str = "default";
const PROCESS: &str = "credential_process";

#[derive(Debug, Error)]
pub enum ProfilesError {
    #[error("cannot read {}: {error}", path.display())]
    Read { path: PathBuf, error: io::Error },
    #[error("cannot parse {}: {error}", path.display())]
    Syntax { path: PathBuf, error: IniError },
    #[error("the profile {0} is in neither the AWS credentials file nor the AWS config file")]
    NotFound(String),
}

/// The profiles from the AWS credentials and config files, and the name of the selected profile.
#[derive(Debug)]
pub struct Profiles {
    selected: String,
    profiles: BTreeMap<String, Section>,
    /// The `[sso-session NAME]` sections.
    sign_on_sessions: Vec<Section>,
    sts_endpoint: Option<String>,
}

impl Profiles {
    /// Reads the same files as the AWS CLI. A missing file is treated as empty.
    pub fn load() -> Result<Profiles, ProfilesError> {
        Profiles::select(None)
    }

    /// Like [`load`](Self::load), but `name` takes precedence over `AWS_PROFILE`.
    pub fn select(name: Option<&str>) -> Result<Profiles, ProfilesError> {
        let credentials = read("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")?;
        let config = match read("AWS_CONFIG_FILE", "~/.aws/config") {
            // Ignore a config file that cannot be read. This can happen under `sudo -u`, where
            // `HOME` may still point to another user's directory.
            Err(ProfilesError::Read { .. }) => Vec::new(),
            config => config?,
        };
        let selected = name.map(str::to_owned).or_else(|| variable("AWS_PROFILE"));
        let selected = selected.or_else(|| variable("AWS_DEFAULT_PROFILE"));
        let selected = selected.unwrap_or_else(|| DEFAULT_PROFILE.to_owned());
        let is_session = |section: &Section| section.name.starts_with("sso-session ");
        let (sign_on_sessions, config) = config.into_iter().partition(is_session);
        let profiles = merge(credentials, config);
        if selected != DEFAULT_PROFILE && !profiles.contains_key(&selected) {
            return Err(ProfilesError::NotFound(selected));
        }
        Ok(Profiles {
            selected,
            profiles,
            sign_on_sessions,
            sts_endpoint: None,
        })
    }

    pub(crate) fn selected(&self) -> &str {
        &self.selected
    }

    /// Returns a setting of the selected profile.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.profiles.get(&self.selected)?.get(key)
    }

    /// Sets the endpoint of STS, and of no other service, for the selected profile.
    pub(crate) fn set_sts_endpoint(&mut self, url: String) {
        if let Some(profile) = self.profiles.get_mut(&self.selected) {
            profile.settings.insert("services".into(), "squorum".into());
            self.sts_endpoint = Some(url);
        }
    }

    /// Returns the name under which the selected profile appears in [`sdk_files`](Self::sdk_files).
    pub fn sdk_name(&self) -> String {
        escape(&self.selected)
    }

    /// Returns the profiles in a format that `aws-config` can parse.
    pub fn sdk_files(&self) -> EnvConfigFiles {
        let mut text = String::new();
        let profiles = self.profiles.iter();
        let profiles = profiles.map(|(name, it)| (format!("profile {}", escape(name)), it));
        let sessions = self.sign_on_sessions.iter().map(|it| (it.name.clone(), it));
        for (header, section) in profiles.chain(sessions) {
            text += &format!("[{header}]\n");
            for key in section.settings.keys().filter(|key| is_plain_key(key)) {
                if let Some(value) = section.get(key) {
                    text += &format!("{key} = {}\n", sdk_value(key, value));
                }
            }
        }
        if let Some(url) = &self.sts_endpoint {
            text += &format!("[services squorum]\nsts =\n  endpoint_url = {url}\n");
        }
        let files = EnvConfigFiles::builder();
        files.with_contents(EnvConfigFileKind::Config, text).build()
    }
}

/// Returns the value of an environment variable, or `None` if it is unset or empty.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Replaces a leading `~` with the home directory.
pub fn expand_home(path: &str) -> PathBuf {
    match (Path::new(path).strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => path.into(),
    }
}

fn read(name: &str, default: &str) -> Result<Vec<Section>, ProfilesError> {
    let path = expand_home(variable(name).as_deref().unwrap_or(default));
    match squorum_encryption::secret_file::read_text(&path) {
        Ok(text) => parse_ini(&text).map_err(|error| ProfilesError::Syntax { path, error }),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(Vec::new())
        }
        Err(error) if error.kind() == ErrorKind::FileTooLarge => {
            let error = IniError::TooLarge;
            Err(ProfilesError::Syntax { path, error })
        }
        Err(error) => Err(ProfilesError::Read { path, error }),
    }
}

/// Merges sections by profile name. If a setting occurs more than once, the first value is used.
fn merge(credentials: Vec<Section>, config: Vec<Section>) -> BTreeMap<String, Section> {
    let is_profile = |it: &Section| it.name == DEFAULT_PROFILE || it.profile_name().is_some();
    let has_key = |section: &Section| section.get("aws_access_key_id").is_some();
    let name_of = |it: &Section| it.profile_name().unwrap_or(&it.name).to_owned();
    let with_keys = credentials.iter().filter(|it| has_key(it));
    let with_keys: BTreeSet<String> = with_keys.map(name_of).collect();
    let mut profiles: BTreeMap<String, Section> = BTreeMap::new();
    let config = config.into_iter().filter(is_profile);
    for mut section in credentials.into_iter().chain(config) {
        let name = name_of(&section);
        // If the credentials file has an access key, the AWS CLI ignores `credential_process`.
        // Remove the setting so that `aws-config` does the same.
        if with_keys.contains(&name) {
            section.settings.remove(PROCESS);
        }
        if let Some(earlier) = profiles.remove(&name) {
            // Drop this section's session token if we are using an access key from an earlier
            // section, because the token would not be valid for that key.
            if has_key(&earlier) {
                section.settings.remove("aws_session_token");
            }
            section.settings.extend(earlier.settings);
        }
        profiles.insert(name, section);
    }
    profiles
}

fn is_plain_key(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn sdk_value(key: &str, value: &str) -> String {
    match key {
        "source_profile" => escape(value),
        // The command may contain " #" or " ;", which `aws-config` treats as the start of a comment
        // everywhere except on a continuation line. To avoid this, we put the shell's no-op command
        // `:` on the first line and the real command on a continuation line.
        PROCESS => format!(":\n {}", value.replace('\n', " ")),
        _ => value.lines().next().unwrap_or_default().to_owned(),
    }
}

/// Percent-encodes the characters that `aws-config` does not accept in the name of a profile.
fn escape(name: &str) -> String {
    let escape_byte = |byte: u8| match byte.is_ascii_alphanumeric() || b"_-/.@:+".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    name.bytes().map(escape_byte).collect()
}
