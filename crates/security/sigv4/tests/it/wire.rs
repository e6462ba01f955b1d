use http::Request;
use http::request::Parts;

/// Parses the text of an HTTP request. The HTTP version in the request line is optional.
pub(crate) fn parse(text: &[u8]) -> Option<(Parts, Vec<u8>)> {
    let end = text.windows(2).position(|pair| pair == b"\n\n");
    let (lines, body) = text.split_at(end.unwrap_or(text.len()));
    // A line that starts with a space continues the previous header.
    let lines = str::from_utf8(lines).ok()?.replace("\n ", " ");
    let mut lines = lines.lines();
    let first = lines.next()?;
    let (method, uri) = first
        .strip_suffix(" HTTP/1.1")
        .unwrap_or(first)
        .split_once(' ')?;
    let mut request = Request::builder().method(method).uri(uri);
    for line in lines {
        let (name, value) = line.split_once(':')?;
        request = request.header(name, value.trim());
    }
    let (head, ()) = request.body(()).ok()?.into_parts();
    Some((head, body.get(2..).unwrap_or_default().to_vec()))
}
