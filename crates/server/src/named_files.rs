//! Checks the files and directories that a configuration refers to, without starting a node.

use std::path::Path;

use anyhow::Context;
use squorum_client::output::complain;
use squorum_encryption::MasterKeys;
use squorum_tls::ServedCertificate;

use crate::configuration::Configuration;
use crate::root_keys::RootKeys;

/// Loads every file as `squorum serve` would and returns the first error. No files or directories
/// are created.
pub(crate) fn check(configuration: &Configuration) -> anyhow::Result<()> {
    if let Some(files) = &configuration.tls {
        ServedCertificate::open(files.clone()).context("tls-certificate and tls-key")?;
    }
    crate::links::check(configuration)?;
    if let Some(file) = &configuration.master_key_file {
        MasterKeys::read(file).context("master-key-file")?;
    }
    if let Some(file) = &configuration.root_credentials_file {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let keys = runtime
            .enable_all()
            .build()?
            .block_on(RootKeys::read(file))?;
        for section in keys.skipped {
            let file = file.display();
            complain(format!(
                "squorum: warning: section {section:?} of {file} does not define a root \
                 access key"
            ));
        }
    }
    configuration.oidc.open()?;
    if let Some(file) = &configuration.resources {
        squorum_resources::file::load(file).context("resources")?;
    }
    if let Some(file) = &configuration.audit_log {
        check_audit_log(file).context("audit-log")?;
    }
    // This depends on the data directory, which may be on another machine.
    if let Err(error) = configuration.check_new_node() {
        complain(format!("squorum: warning: {error}"));
    }
    check_creatable_directory(&configuration.data_dir).context("data-dir")
}

fn check_audit_log(file: &Path) -> anyhow::Result<()> {
    if file == Path::new("-") {
        return Ok(());
    }
    anyhow::ensure!(!file.is_dir(), "{} is a directory", file.display());
    let file = std::path::absolute(file)?;
    let directory = file.parent().unwrap_or(&file);
    check_creatable_directory(directory)?;
    // If the directory is missing, print a warning instead of failing. systemd creates the log
    // directory when it starts the service, so the directory may not exist yet.
    if !directory.exists() {
        let directory = directory.display();
        complain(format!(
            "squorum: warning: audit-log: the directory {directory} does not exist"
        ));
    }
    Ok(())
}

/// Fails if the path, or its nearest existing ancestor, is not a directory.
fn check_creatable_directory(path: &Path) -> anyhow::Result<()> {
    match path.ancestors().find(|ancestor| ancestor.exists()) {
        Some(file) if !file.is_dir() => anyhow::bail!("{} is not a directory", file.display()),
        _ => Ok(()),
    }
}
