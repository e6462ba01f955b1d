use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};

/// What RFC 3986 does not leave as it is, slashes aside.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~')
    .remove(b'/');

/// Whether a path is what it says: no `.`, no `..`, no empty segment but the last. Signatures are made over the path
/// that is left without them, so that whoever takes paths as they are has to refuse others.
pub fn is_normal_path(path: &str) -> bool {
    let Some(path) = path.strip_prefix('/') else {
        return false;
    };
    let mut segments = path.split('/');
    let last = segments.next_back().unwrap_or_default();
    !matches!(last, "." | "..") && segments.all(|segment| !matches!(segment, "" | "." | ".."))
}

/// Writes a path as every service but S3 signs it: what was encoded is encoded again.
pub(crate) fn write_path(text: &mut Vec<u8>, path: &str) {
    if is_normal_path(path) {
        return write_encoded(text, path);
    }
    let mut normal = Vec::new();
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => drop(normal.pop()),
            segment => normal.push(segment),
        }
    }
    for segment in &normal {
        text.push(b'/');
        write_encoded(text, segment);
    }
    let ends_in_directory = matches!(path.rsplit('/').next(), Some("" | "." | ".."));
    if normal.is_empty() || ends_in_directory {
        text.push(b'/');
    }
}

fn write_encoded(text: &mut Vec<u8>, path: &str) {
    for part in percent_encode(path.as_bytes(), ENCODED) {
        text.extend_from_slice(part.as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_that_change_are_not_normal() {
        for (path, signed) in [
            ("/", "/"),
            ("/000000000000/orders.fifo", "/000000000000/orders.fifo"),
            ("/a/", "/a/"),
            ("//", "/"),
            ("/a//b", "/a/b"),
            ("/a/..", "/"),
            ("/a/./b/.", "/a/b/"),
            ("/../a", "/a"),
        ] {
            let mut text = Vec::new();
            write_path(&mut text, path);
            assert_eq!(String::from_utf8_lossy(&text), signed);
            assert_eq!(is_normal_path(path), path == signed, "{path}");
        }
    }
}
