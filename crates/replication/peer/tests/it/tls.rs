//! Tests for enabling TLS one node at a time.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use futures::{FutureExt, StreamExt};
use squorum_peer::{Dialer, HANDSHAKES_MAX, PeerTls, TcpDialer, accept, accept_tls};
use squorum_tls::{CertificateAuthority, NodeIdentity};
use time::OffsetDateTime;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

fn encryption(directory: &Path, name: &str) -> PeerTls {
    let now = OffsetDateTime::now_utc();
    let authority = CertificateAuthority::open(directory, now).unwrap();
    let issued = authority.issue(name, &[], now).unwrap();
    PeerTls::new(NodeIdentity::open(&issued.directory).unwrap())
}

/// Starts a server that writes `hello` to every accepted connection.
async fn serve(encryption: Option<PeerTls>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let mut incoming = match encryption {
            Some(encryption) => accept_tls(listener, encryption, HANDSHAKES_MAX).boxed(),
            None => accept(listener).boxed(),
        };
        while let Some(accepted) = incoming.next().await {
            tokio::spawn(async move {
                let mut stream = accepted.unwrap();
                // The client sends first, as in HTTP/2.
                let mut first = [0];
                let _ = stream.read(&mut first).await;
                if first == *b"P" {
                    let _ = stream.write_all(b"hello").await;
                    let _ = stream.shutdown().await;
                }
            });
        }
    });
    address
}

async fn read_hello(dialer: &dyn Dialer, address: SocketAddr) -> std::io::Result<String> {
    let mut stream = dialer.dial(&address.to_string()).await?;
    stream.write_all(b"P").await?;
    let mut text = String::new();
    stream.read_to_string(&mut text).await?;
    Ok(text)
}

#[tokio::test]
async fn plaintext_is_a_fallback_until_tls_is_required() {
    let directory = tempfile::tempdir().unwrap();
    let (one, two) = (
        encryption(directory.path(), "node1"),
        encryption(directory.path(), "node2"),
    );
    let (encrypted, plain) = (serve(Some(two.clone())).await, serve(None).await);
    assert_eq!(read_hello(&one, encrypted).await.unwrap(), "hello");
    assert_eq!(read_hello(&one, plain).await.unwrap(), "hello");
    assert_eq!(read_hello(&TcpDialer, encrypted).await.unwrap(), "hello");
    assert!(
        one.last_connection_used_tls(&encrypted.to_string())
            && !one.last_connection_used_tls(&plain.to_string())
    );
    assert_eq!(one.failed_handshakes()[0].0, plain.to_string());

    one.require();
    two.require();
    assert_eq!(read_hello(&one, encrypted).await.unwrap(), "hello");
    assert!(read_hello(&one, plain).await.is_err());
    assert_ne!(
        read_hello(&TcpDialer, encrypted).await.unwrap_or_default(),
        "hello"
    );
}

#[tokio::test]
async fn an_idle_connection_does_not_block_others() {
    let directory = tempfile::tempdir().unwrap();
    let (one, two) = (
        encryption(directory.path(), "node1"),
        encryption(directory.path(), "node2"),
    );
    let address = serve(Some(two)).await;
    let _silent = tokio::net::TcpStream::connect(address).await.unwrap();
    assert_eq!(read_hello(&one, address).await.unwrap(), "hello");
}

#[tokio::test(start_paused = true)]
async fn a_stalled_handshake_is_evicted_for_a_new_connection() {
    // The paused clock does not advance while a blocking task runs, so the timeouts below can expire
    // only if the test hangs.
    let (_running, ended) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || ended.recv_timeout(Duration::from_secs(60)));
    let directory = tempfile::tempdir().unwrap();
    let (one, two) = (
        encryption(directory.path(), "node1"),
        encryption(directory.path(), "node2"),
    );
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let mut incoming = accept_tls(listener, two, 1).boxed();
    let mut non_member = TcpDialer.dial(&address).await.unwrap();
    non_member.write_all(&[22, 3]).await.unwrap();
    // Let the server accept the stalled connection, and then let its grace period pass.
    for _ in 0..10 {
        tokio::task::yield_now().await;
        assert!(incoming.next().now_or_never().is_none());
    }
    tokio::time::advance(Duration::from_millis(500)).await;
    // Use a timeout that is shorter than the handshake timeout. Timers fire in order, so if the
    // connection is closed before our timeout expires, the server must have evicted it.
    let closed = tokio::time::timeout(Duration::from_millis(1_400), non_member.read_u8());
    let (closed, dialled, accepted) = tokio::join!(closed, one.dial(&address), incoming.next());
    assert!(closed.unwrap().is_err());
    assert!(dialled.is_ok() && accepted.unwrap().is_ok());
}

#[tokio::test]
async fn an_open_plaintext_connection_fails_once_tls_is_required() {
    let directory = tempfile::tempdir().unwrap();
    let node = encryption(directory.path(), "node1");
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let mut incoming = accept_tls(listener, node.clone(), HANDSHAKES_MAX).boxed();
    let mut non_member = TcpDialer.dial(&address).await.unwrap();
    non_member.write_all(b"PRI").await.unwrap();
    let mut accepted = incoming.next().await.unwrap().unwrap();
    assert_eq!(accepted.read_u8().await.unwrap(), b'P');
    node.require();
    assert!(accepted.read_u8().await.is_err());
    assert!(accepted.write_u8(0).await.is_err());
}
