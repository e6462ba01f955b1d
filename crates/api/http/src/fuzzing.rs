//! Implements the fuzz target in `fuzz/`. A unit test also runs the same code on the saved corpus.

use crate::proxy_header::read;

/// Parses `input` as the start of a connection, and returns `true` if it begins with a valid PROXY
/// header.
///
/// # Panics
///
/// Panics if the parser finishes before it has the whole header, or if its result depends on any
/// bytes after the header.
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
    fn corpus_headers_are_parsed_consistently() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/proxy_header");
        let mut whole = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            whole += u64::from(super::proxy_header(&input));
        }
        assert!(whole > 10, "only {whole} inputs contain a complete header");
    }
}
