//! Controls the case of header names on the wire.
//!
//! HTTP ignores the case of a name, but scripts that were written against AWS often do not.

use std::convert::Infallible;
use std::pin::pin;
use std::task::{Context, Waker};

use bytes::Bytes;
use http::{Extensions, Request, Response};
use http_body_util::Empty;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;

/// Returns the extensions that make hyper spell these header names exactly as given. Clone them into
/// each request or response.
///
/// hyper offers no way to construct that extension. It creates one only when it parses a message, so
/// that a proxy can preserve the case. We therefore let it parse a request from memory.
pub fn spelled_headers(names: &[&str]) -> Extensions {
    let headers = names.iter().flat_map(|name| [name, ":\r\n"]);
    let head = format!("GET / HTTP/1.1\r\n{}\r\n", String::from_iter(headers));
    let found = Mutex::new(Extensions::new());
    let service = service_fn(|request: Request<Incoming>| {
        *found.lock() = request.into_parts().0.extensions;
        std::future::pending::<Result<Response<Empty<Bytes>>, Infallible>>()
    });
    let stream = TokioIo::new(tokio::io::join(head.as_bytes(), tokio::io::sink()));
    let connection = http1::Builder::new()
        .preserve_header_case(true)
        .header_read_timeout(None)
        .serve_connection(stream, service);
    let _ = pin!(connection).poll(&mut Context::from_waker(Waker::noop()));
    found.lock().clone()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    #[tokio::test]
    async fn hyper_writes_the_given_spelling() {
        let (client, mut server) = tokio::io::duplex(1024);
        let handshake = hyper::client::conn::http1::handshake(TokioIo::new(client));
        let (mut sender, connection) = handshake.await.unwrap();
        tokio::spawn(connection);
        let request = Request::get("/").header("x-amzn-requestid", "1");
        let mut request = request.body(Empty::<Bytes>::new()).unwrap();
        *request.extensions_mut() = spelled_headers(&["x-amzn-RequestId"]);
        let _response = sender.send_request(request);

        let expected = b"GET / HTTP/1.1\r\nx-amzn-RequestId: 1\r\n";
        let mut written = vec![0; expected.len()];
        server.read_exact(&mut written).await.unwrap();
        assert_eq!(written, expected);
    }
}
