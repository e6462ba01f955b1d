//! Expands `~` in the settings that name files.

use squorum_client::paths::{data_directory, expand, holds_node};

use super::ServeArguments;

impl ServeArguments {
    pub(super) fn expand_paths(&mut self) -> anyhow::Result<()> {
        let files = [
            &mut self.resources,
            &mut self.audit_log,
            &mut self.root_credentials_file,
            &mut self.master_key_file,
            &mut self.tls_certificate,
            &mut self.tls_key,
            &mut self.cluster_secret_file,
            &mut self.cluster_tls_directory,
            &mut self.oidc_kubernetes,
        ];
        let tables = self.oidc.values_mut().flat_map(|table| table.paths());
        for path in files.into_iter().chain(tables).flatten() {
            *path = expand(path);
        }
        if let Some(path) = &mut self.data_dir {
            *path = data_directory(path);
            let text = path.to_string_lossy();
            anyhow::ensure!(
                !text.starts_with(['~', '$']) || holds_node(path),
                "invalid value \"{text}\" for data-dir: only a leading ~/ is expanded, so write \
                 the complete path"
            );
        }
        Ok(())
    }
}
