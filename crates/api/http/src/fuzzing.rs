//! What the fuzz target in `fuzz/` does with an input; the test below does the same with the inputs that
//! were kept.

use crate::proxy_header::read;

/// What a connection begins with. Panics unless the reader of PROXY headers waits for every byte of a header
/// and looks at none behind it; true if there was one.
pub fn proxy_header(input: &[u8]) -> bool {
    let Ok(Some((header, length))) = read(input) else {
        return false;
    };
    for end in 0..length {
        let part = read(&input[..end]);
        assert!(
            matches!(part, Ok(None)),
            "{end} of {length} bytes: {part:?}"
        );
    }
    let alone = read(&input[..length]);
    assert!(matches!(alone, Ok(Some(alone)) if alone == (header, length)));
    true
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn headers_that_are_kept() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/proxy_header");
        let mut whole = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            whole += u64::from(super::proxy_header(&input));
        }
        assert!(whole > 10, "{whole} whole headers");
    }
}
