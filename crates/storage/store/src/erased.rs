//! A store whose implementation is chosen at run time.
//!
//! Code that is generic over [`Store`] is compiled again in every executable that uses it. The
//! crates above the state machines therefore use [`StateStore`], and are compiled once. The cost is
//! one indirect call for each operation and one allocation for each scan.

use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;

use crate::stub::Describe;
use crate::{Cursor, DiskNeeds, Replacement, Row, Scrubber, Store, StoreError, View, WriteBatch};

type Rows<'a> = &'a mut dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>>;

/// A handle to any [`Store`]. Clones refer to the same store.
#[derive(Clone)]
pub struct StateStore(Arc<dyn ErasedStore>);

/// A snapshot of a [`StateStore`].
pub struct StateSnapshot(Box<dyn ErasedView>);

impl StateStore {
    pub(crate) fn new(store: impl Store) -> StateStore {
        StateStore(Arc::new(store))
    }
}

impl Cursor for Box<dyn Cursor + '_> {
    fn advance(&mut self) -> Result<bool, StoreError> {
        (**self).advance()
    }

    fn row(&self) -> Option<Row<'_>> {
        (**self).row()
    }

    fn value_bytes(&self) -> Option<Bytes> {
        (**self).value_bytes()
    }
}

/// The methods of [`View`] in a form that a trait object can have.
trait ErasedView: Send + Sync {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError>;
    fn get_buffered(&self, key: &[u8]) -> Option<Option<Bytes>>;
    fn contains(&self, key: &[u8]) -> Result<bool, StoreError>;
    fn scan(&self, range: Range<&[u8]>) -> Result<Box<dyn Cursor + '_>, StoreError>;
    fn scan_keys(&self, range: Range<&[u8]>) -> Result<Box<dyn Cursor + '_>, StoreError>;
}

impl<V: View + Send + Sync> ErasedView for V {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        View::get(self, key)
    }

    fn get_buffered(&self, key: &[u8]) -> Option<Option<Bytes>> {
        View::get_buffered(self, key)
    }

    fn contains(&self, key: &[u8]) -> Result<bool, StoreError> {
        View::contains(self, key)
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<Box<dyn Cursor + '_>, StoreError> {
        Ok(Box::new(View::scan(self, range)?))
    }

    fn scan_keys(&self, range: Range<&[u8]>) -> Result<Box<dyn Cursor + '_>, StoreError> {
        Ok(Box::new(View::scan_keys(self, range)?))
    }
}

/// Implements [`View`] for a type that wraps an [`ErasedView`].
macro_rules! forward_view {
    ($handle:ident) => {
        impl View for $handle {
            type Cursor<'a> = Box<dyn Cursor + 'a>;

            fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
                self.0.get(key)
            }

            fn get_buffered(&self, key: &[u8]) -> Option<Option<Bytes>> {
                self.0.get_buffered(key)
            }

            fn contains(&self, key: &[u8]) -> Result<bool, StoreError> {
                self.0.contains(key)
            }

            fn scan(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
                self.0.scan(range)
            }

            fn scan_keys(&self, range: Range<&[u8]>) -> Result<Self::Cursor<'_>, StoreError> {
                self.0.scan_keys(range)
            }
        }

        impl fmt::Debug for $handle {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(stringify!($handle))
            }
        }
    };
}

forward_view!(StateStore);
forward_view!(StateSnapshot);

/// Declares `ErasedStore` with the listed methods of [`Store`], and forwards each of them from
/// [`StateStore`] to the implementation. Clippy reports a method that is missing from the list,
/// because it would otherwise use its default.
macro_rules! forward_store {
    ($(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {
        trait ErasedStore: ErasedView {
            fn snapshot(&self) -> StateSnapshot;
            $(fn $name(&self, $($argument: $type),*) $(-> $result)?;)*
        }

        impl<S: Store> ErasedStore for S {
            fn snapshot(&self) -> StateSnapshot {
                StateSnapshot(Box::new(Store::snapshot(self)))
            }

            $(fn $name(&self, $($argument: $type),*) $(-> $result)? {
                Store::$name(self, $($argument),*)
            })*
        }

        #[deny(clippy::missing_trait_methods)]
        impl Store for StateStore {
            type Snapshot = StateSnapshot;

            fn handle(&self) -> StateStore {
                self.clone()
            }

            fn snapshot(&self) -> StateSnapshot {
                self.0.snapshot()
            }

            $(fn $name(&self, $($argument: $type),*) $(-> $result)? {
                self.0.$name($($argument),*)
            })*
        }
    };
}

forward_store! {
    fn commit(batch: WriteBatch) -> Result<(), StoreError>;
    fn flush() -> Result<(), StoreError>;
    fn replace_range(range: Range<Bytes>, rows: Rows<'_>, scratch: &Path) -> Result<(), StoreError>;
    fn prepare_range(range: Range<Bytes>, rows: Rows<'_>, scratch: &Path)
        -> Result<Replacement, StoreError>;
    fn memory_bytes() -> u64;
    fn failure() -> Option<StoreError>;
    fn disk_needs() -> DiskNeeds;
    fn disk_needs_growth_bytes() -> u64;
    fn stored_bytes() -> u64;
    fn disk_bytes(ranges: &[Range<Bytes>]) -> Vec<u64>;
    fn reclaim(bytes_max: u64) -> Result<bool, StoreError>;
    fn collect_garbage() -> Result<bool, StoreError>;
    fn enable_body_files();
    fn enable_stubs(describe: Describe);
    fn scrubber() -> Box<dyn Scrubber>;
    fn reclaim_range(range: Range<Bytes>);
    fn allow_compactions(allowed: bool) -> Result<(), StoreError>;
}
