//! A mock admin port for unit tests.
#![allow(clippy::unwrap_used)]

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread::JoinHandle;

use super::{AdminClient, TlsArguments, endpoint_address};

pub(super) fn client(url: &str) -> AdminClient {
    let address = endpoint_address(url).unwrap();
    AdminClient::new(address, TlsArguments::default(), "squorum-data".into())
}

/// Starts a mock server that accepts one connection for each of the given responses and sends
/// it verbatim. Joining the thread returns the request lines that the server received.
pub fn serve(responses: &[&str]) -> (AdminClient, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let responses = Vec::from_iter(responses.iter().map(|text| (*text).to_owned()));
    let server = std::thread::spawn(move || {
        let request_lines = responses.iter().map(|response| {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                stream.read_exact(&mut byte).unwrap();
                request.push(byte[0]);
            }
            stream.write_all(response.as_bytes()).unwrap();
            let request = String::from_utf8(request).unwrap();
            request.lines().next().unwrap().to_owned()
        });
        request_lines.collect()
    });
    (client(&url), server)
}

pub fn http(status: &str, body: &str) -> String {
    let length = body.len();
    format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}")
}
