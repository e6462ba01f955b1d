//! Checks that the generated files in `docs/reference` are current.
#![allow(clippy::unwrap_used)]

use std::path::Path;

/// Like [`assert_file_is_current`], for a Markdown page.
pub(crate) fn assert_page_is_current(name: &str, body: &str) {
    let notice = "<!-- Generated from crates/api/admin by `make reference`. Do not edit. -->";
    assert_file_is_current(name, &format!("{notice}\n\n{body}"));
}

/// Compares `docs/reference/{name}` with `text`, or overwrites it if `SQUORUM_WRITE_DOCS=1` is set.
pub(crate) fn assert_file_is_current(name: &str, text: &str) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference");
    let path = directory.join(name);
    if std::env::var_os("SQUORUM_WRITE_DOCS").is_some_and(|value| value == "1") {
        std::fs::write(&path, text).unwrap();
    }
    assert!(
        std::fs::read_to_string(&path).is_ok_and(|committed| committed == text),
        "docs/reference/{name} is out of date; run `make reference`"
    );
}
