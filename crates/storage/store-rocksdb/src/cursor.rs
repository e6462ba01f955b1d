use std::fmt;
use std::ops::Range;

use bytes::Bytes;
use rocksdb::{DBRawIterator, ReadOptions};
use squorum_store::{Cursor, Row, StoreError};

use crate::bodies::{BodyReader, Pin, is_ledger_key};
use crate::database::Database;
use crate::options::scan_options;

/// A cursor over a consistent view of the store. It pins the memtables and SST files of that view,
/// so it should be dropped promptly.
pub struct RocksCursor<'a> {
    database: &'a Database,
    /// The underlying iterator, or `None` if the range is empty.
    iterator: Option<DBRawIterator<'a>>,
    position: Position,
    /// The reader for bodies, or `None` if the caller only needs keys.
    reader: Option<BodyReader<'a>>,
    /// The value of the current row, if it came from a body file.
    body: Option<Bytes>,
    _pin: Pin,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Position {
    Start,
    Row,
    End,
}

impl<'a> RocksCursor<'a> {
    /// Creates a cursor over `range`. The `open` callback creates the underlying iterator, which
    /// may read from either the database or a snapshot.
    pub(crate) fn new(
        database: &'a Database,
        range: Range<&[u8]>,
        open: impl FnOnce(ReadOptions) -> DBRawIterator<'a>,
    ) -> Self {
        let (pin, iterator) = database.bodies.pin(|| {
            (range.start < range.end).then(|| {
                let mut iterator = open(scan_options(range.end));
                iterator.seek(range.start);
                iterator
            })
        });
        Self {
            database,
            iterator,
            position: Position::Start,
            reader: Some(database.bodies.reader()),
            body: None,
            _pin: pin,
        }
    }

    pub(crate) fn keys_only(self) -> Self {
        Self {
            reader: None,
            ..self
        }
    }

    pub(crate) fn for_database(database: &'a Database, range: Range<&[u8]>) -> Self {
        Self::new(database, range, |options| {
            database.raw_iterator_opt(options)
        })
    }
}

impl fmt::Debug for RocksCursor<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("RocksCursor")
            .field("at", &self.position)
            .finish_non_exhaustive()
    }
}

impl Cursor for RocksCursor<'_> {
    fn advance(&mut self) -> Result<bool, StoreError> {
        let Some(iterator) = &mut self.iterator else {
            self.position = Position::End;
            return Ok(false);
        };
        match self.position {
            Position::Start => {}
            Position::Row => iterator.next(),
            Position::End => return Ok(false),
        }
        (self.position, self.body) = (Position::End, None);
        while iterator.key().is_some_and(is_ledger_key) {
            iterator.next();
        }
        if let Some((key, value)) = iterator.item() {
            if let Some(reader) = &mut self.reader {
                let body = reader.resolve(key, value);
                self.body = body.map_err(|error| self.database.damage.note(error))?;
            }
            self.position = Position::Row;
            return Ok(true);
        }
        // RocksDB also invalidates an iterator on error, so check the status to distinguish an
        // error from the end of the range.
        let status = iterator.status();
        status.map_err(|error| self.database.damage.record(error))?;
        Ok(false)
    }

    fn row(&self) -> Option<Row<'_>> {
        match (self.position, &self.iterator) {
            (Position::Row, Some(iterator)) => {
                let (key, value) = iterator.item()?;
                Some((key, self.body.as_deref().unwrap_or(value)))
            }
            _ => None,
        }
    }

    fn value_bytes(&self) -> Option<Bytes> {
        let copy = || Some(Bytes::copy_from_slice(self.row()?.1));
        self.body.clone().or_else(copy)
    }
}
