//! The node's copy of the resources file.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use squorum_resources::Resources;
use squorum_resources::file::{FileError, load};
use squorum_types::{AccountId, Region};

pub(super) struct ResourcesFile {
    pub(super) path: PathBuf,
    /// The account and the region are fixed at startup.
    pub(super) account: AccountId,
    pub(super) region: Region,
    /// The last valid contents.
    pub(super) resources: Resources,
    /// The reason that the current contents cannot be used.
    pub(super) error: Option<FileError>,
    version: Option<(SystemTime, u64)>,
}

impl ResourcesFile {
    pub(super) fn open(path: &Path) -> Result<ResourcesFile, FileError> {
        let version = version_of(path);
        let resources = load(path)?;
        Ok(ResourcesFile {
            path: path.to_owned(),
            account: resources.account.clone().unwrap_or_default(),
            region: resources.region.clone().unwrap_or_default(),
            resources,
            error: None,
            version,
        })
    }

    /// Reads the file again if it has changed, so that applying an edited file leaves no finding.
    pub(super) async fn reload(&mut self) {
        let (path, known) = (self.path.clone(), self.version);
        let read = move || {
            Some((
                version_of(&path).filter(|it| Some(*it) != known)?,
                load(&path),
            ))
        };
        if let Ok(Some((version, loaded))) = tokio::task::spawn_blocking(read).await {
            self.version = Some(version);
            self.error = loaded.map(|resources| self.resources = resources).err();
        }
    }
}

/// Returns the modification time and the length of a regular file. A pipe can be read only once.
fn version_of(path: &Path) -> Option<(SystemTime, u64)> {
    let metadata = std::fs::metadata(path).ok().filter(|it| it.is_file())?;
    Some((metadata.modified().ok()?, metadata.len()))
}
