//! Installs jemalloc, with Squorum's settings, as the allocator of both Rust and RocksDB.
//!
//! glibc's allocator keeps memory that many threads have freed: after 4,000,000 messages, 463 MiB
//! were resident and only 299 MiB were in use. A binary links this crate with
//! `use squorum_allocator as _;`.

#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Limits jemalloc to two arenas and returns unused memory to the kernel within half a second, so
/// that resident memory follows the memory budget. The `MALLOC_CONF` variable overrides it.
// SAFETY: jemalloc declares `malloc_conf` as a weak `const char *` for applications to define. A
// reference to an array is a thin pointer, and the string ends with a NUL byte.
#[expect(unsafe_code)]
#[unsafe(export_name = "malloc_conf")]
static SETTINGS: &[u8; 69] =
    b"background_thread:true,narenas:2,dirty_decay_ms:500,muzzy_decay_ms:0\0";
