//! Installs jemalloc, with Squorum's settings, as the allocator for both Rust code and RocksDB.
//!
//! We avoid glibc's allocator because it holds on to freed memory when many threads are allocating.
//! In a test with 4,000,000 messages, it kept 463 MiB resident although only 299 MiB were in use.
//!
//! To link this crate into a binary, add `use squorum_allocator as _;`.

#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The jemalloc settings, which can be overridden with the `MALLOC_CONF` environment variable.
///
/// They limit jemalloc to two arenas and make it return unused memory to the kernel within half a
/// second. This keeps the resident size of the process close to its memory budget.
// SAFETY: jemalloc declares `malloc_conf` as a weak `const char *` for applications to define. A
// reference to an array is a thin pointer, and the string ends with a NUL byte.
#[expect(unsafe_code)]
#[unsafe(export_name = "malloc_conf")]
static SETTINGS: &[u8; 69] =
    b"background_thread:true,narenas:2,dirty_decay_ms:500,muzzy_decay_ms:0\0";
