use std::cell::{Ref, RefCell};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::time::Instant;

use super::{History, Record, Run};
use crate::error::Error;
use crate::private_file;

/// The clock of a run and its growing history. Records are also appended to the history file.
#[derive(Debug)]
pub(crate) struct Recorder {
    start: Instant,
    history: RefCell<History>,
    /// The history file, or `None` after a write has failed.
    file: RefCell<Option<BufWriter<File>>>,
}

impl Recorder {
    pub(crate) fn create(path: &Path, run: Run) -> Result<Recorder, Error> {
        let file = private_file::create(path).map_err(Error::file("create", path))?;
        let recorder = Recorder {
            start: Instant::now(),
            history: RefCell::default(),
            file: RefCell::new(Some(BufWriter::new(file))),
        };
        recorder.add(Record::Run(run));
        Ok(recorder)
    }

    pub(crate) fn now(&self) -> f64 {
        self.time(Instant::now())
    }

    /// Converts an instant to the history's time scale, with a resolution of one microsecond.
    pub(crate) fn time(&self, instant: Instant) -> f64 {
        instant.saturating_duration_since(self.start).as_micros() as f64 / 1e6
    }

    pub(crate) fn add(&self, record: Record) {
        self.write(|file| {
            serde_json::to_writer(&mut *file, &record)?;
            file.write_all(b"\n")
        });
        self.history.borrow_mut().add(record);
    }

    /// Records a problem, which ends the run and prevents it from passing.
    pub(crate) fn problem(&self, text: impl Into<String>) {
        let text = text.into();
        if !self.history().problems.contains(&text) {
            self.add(Record::Problem(text));
        }
    }

    pub(crate) fn history(&self) -> Ref<'_, History> {
        self.history.borrow()
    }

    pub(crate) fn finish(&self) -> History {
        self.write(Write::flush);
        self.file.take();
        self.history.take()
    }

    fn write(&self, write: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>) {
        let written = self.file.borrow_mut().as_mut().map(write);
        if let Some(Err(error)) = written {
            self.file.take();
            self.problem(format!("The history file could not be written: {error}."));
        }
    }
}
