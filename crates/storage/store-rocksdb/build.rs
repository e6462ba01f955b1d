//! Sets the rpath so that executables can find a prebuilt, dynamically linked RocksDB at run time.
//!
//! Cargo only applies link arguments to the package that emits them, so every package with an
//! executable that links RocksDB must use this build script.

use std::env;

fn main() {
    for variable in ["ROCKSDB_LIB_DIR", "ROCKSDB_STATIC", "ROCKSDB_COMPILE"] {
        println!("cargo::rerun-if-env-changed={variable}");
    }
    let is_compiled =
        env::var("ROCKSDB_COMPILE").is_ok_and(|value| value == "1" || value == "true");
    if !is_compiled
        && env::var_os("ROCKSDB_STATIC").is_none()
        && let Ok(directory) = env::var("ROCKSDB_LIB_DIR")
    {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{directory}");
    }
}
