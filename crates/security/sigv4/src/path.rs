use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};

/// The bytes that are percent-encoded in a path: everything except `/` and the unreserved
/// characters of RFC 3986.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~')
    .remove(b'/');

/// Returns `true` if a path is normalized. A normalized path has no `.` or `..` segments, and only
/// its last segment may be empty.
///
/// Signatures cover the normalized path, so a server that routes on the raw path must reject paths
/// that are not normalized.
pub fn is_normal_path(path: &str) -> bool {
    let Some(path) = path.strip_prefix('/') else {
        return false;
    };
    let mut segments = path.split('/');
    let last = segments.next_back().unwrap_or_default();
    !matches!(last, "." | "..") && segments.all(|segment| !matches!(segment, "" | "." | ".."))
}

/// Writes the canonical URI. The path is normalized and percent-encoded a second time, as every AWS
/// service except S3 requires.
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
    fn a_path_is_normal_if_normalizing_preserves_it() {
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
