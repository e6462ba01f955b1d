//! Checks how recovery handles corrupted data, by damaging a copy of the simulated disk.

use std::path::{Path, PathBuf};

use super::driver::{DIRECTORY, Driver};
use super::model::Model;
use crate::sim::SimDisk;
use crate::{Log, OpenError, Options};

impl Driver {
    /// Corrupts a copy of the disk and tries to open the log on it. Opening must either fail or
    /// recover every record that is known to have been synced.
    pub(super) fn damage(&mut self) -> Result<(), String> {
        let disk = self.disk.fork();
        let Some((what, keeps_seals)) = self.corrupt_random_file(&disk) else {
            return Ok(());
        };
        self.stats.damaged += 1;
        let least = match (self.has_last_marker, keeps_seals) {
            (true, _) => self.oracle.acknowledged(),
            (false, true) => self.oracle.marked_actions().max(self.sealed_actions),
            (false, false) => self.oracle.marked_actions(),
        };
        let open = |options: &Options| Log::open_stepped(disk.boot(), DIRECTORY, options.clone());
        match open(&self.options) {
            Ok((log, stepper)) => {
                self.stats.damage_harmless += 1;
                let context = |error| format!("after {what}: {error}");
                let observed = Model::observe(&log, 10_000).map_err(context)?;
                let k = self.oracle.survivors(&observed, least).map_err(context)?;
                drop((log, stepper));
                self.check_recovery_is_stable(&disk, &observed)
                    .map_err(context)?;
                if k < self.oracle.acknowledged() {
                    // The power failed before the proof that these actions had been synced was
                    // stored, so recovery cannot tell the damage from a torn write.
                    self.stats.lost_actions += 1;
                }
                Ok(())
            }
            Err(error) if error.is_data_loss() => {
                self.stats.damage_detected += 1;
                let marker_is_intact = !matches!(error, OpenError::Marker { .. });
                self.accept_loss(&disk, marker_is_intact)
                    .map_err(|error| format!("after {what}: {error}"))
            }
            Err(OpenError::Unsupported { .. }) => Ok(()),
            Err(error) => Err(format!("after {what}: {error}")),
        }
    }

    /// Checks that recovering again after a power cut gives the same state. In particular, records
    /// that were truncated must not reappear.
    fn check_recovery_is_stable(&mut self, disk: &SimDisk, expected: &Model) -> Result<(), String> {
        for _ in 0..2 {
            disk.power_cut();
            let opened = Log::open_stepped(disk.boot(), DIRECTORY, self.options.clone());
            let (log, _stepper) =
                opened.map_err(|error| format!("second recovery failed: {error}"))?;
            let observed = Model::observe(&log, 10_000)?;
            if observed != *expected {
                return Err(format!(
                    "first recovery: {expected:#?}\nlater recovery: {observed:#?}"
                ));
            }
        }
        Ok(())
    }

    fn accept_loss(&mut self, disk: &SimDisk, marker_is_intact: bool) -> Result<(), String> {
        let options = Options {
            accept_loss: true,
            ..self.options.clone()
        };
        let opened = Log::open_stepped(disk.boot(), DIRECTORY, options);
        let (log, stepper) =
            opened.map_err(|error| format!("recovery with accept_loss failed: {error}"))?;
        self.stats.losses_accepted += 1;
        let observed = Model::observe(&log, 10_000)?;
        if marker_is_intact && !self.oracle.votes_are_preserved(&observed) {
            return Err(format!("a vote was rolled back: {observed:#?}"));
        }
        drop((log, stepper));
        self.check_recovery_is_stable(disk, &observed)
    }

    /// Corrupts a randomly chosen file and returns a description of the damage, and whether the
    /// records after it are intact.
    fn corrupt_random_file(&mut self, disk: &SimDisk) -> Option<(String, bool)> {
        let files: Vec<(PathBuf, u64)> = disk.files();
        let kind = self.random.below(10);
        let wanted = |path: &Path| {
            let name = path
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned();
            if kind >= 8 {
                name == "marker"
            } else {
                name.ends_with(".log")
            }
        };
        let files: Vec<PathBuf> = files
            .into_iter()
            .map(|(path, _)| path)
            .filter(|path| wanted(path))
            .collect();
        if files.is_empty() {
            return None;
        }
        let path = &files[self.random.below(files.len() as u64) as usize];
        let content = disk.content(path);
        let used = content.iter().rposition(|byte| *byte != 0)? as u64 + 1;
        let at = self.random.below(used);
        match kind {
            0 | 8 => disk.lose_file(path),
            1 | 2 => disk.zero_from(path, at),
            _ => disk.flip_bit(path, at * 8 + self.random.below(8)),
        }
        let what = match kind {
            0 | 8 => "loss",
            1 | 2 => "zeros",
            _ => "a flipped bit",
        };
        let what = format!("{what} at byte {at} of {used} in {}", path.display());
        Some((what, kind > 2))
    }
}
