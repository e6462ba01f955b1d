//! The proxy through which one node dials its peers.
//!
//! The node sends the target's port, and the proxy replies with one byte once it has connected. A
//! connection to a dead node therefore still fails before a request is sent, and the proxy knows both
//! ends of each link although all nodes share one IP address.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_peer::{BoxedIo, Dialer};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::network::{CHUNK_BYTES, Conditions, connect, serve};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of chunks in transit in one direction. The sender then sees backpressure.
const CHUNKS_MAX: usize = 1024;

#[derive(Debug)]
pub(super) struct ProxyDialer(pub(super) SocketAddr);

impl Dialer for ProxyDialer {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let (proxy, target) = (self.0, address.parse::<SocketAddr>());
        Box::pin(async move {
            let mut stream = connect(proxy).await?;
            stream
                .write_u16(target.map_err(io::Error::other)?.port())
                .await?;
            stream
                .read_u8()
                .await
                .map_err(|_| io::ErrorKind::ConnectionRefused)?;
            Ok(Box::new(stream) as BoxedIo)
        })
    }
}

/// Starts the proxy of node `from`. It connects only to the addresses in `peers`.
pub(super) async fn start(
    from: usize,
    peers: Vec<SocketAddr>,
    conditions: watch::Receiver<Conditions>,
) -> io::Result<SocketAddr> {
    serve(move |caller| relay(caller, from, peers.clone(), conditions.clone())).await
}

async fn relay(
    mut caller: TcpStream,
    from: usize,
    peers: Vec<SocketAddr>,
    conditions: watch::Receiver<Conditions>,
) -> io::Result<()> {
    let port = timeout(HANDSHAKE_TIMEOUT, caller.read_u16()).await??;
    let to = peers
        .iter()
        .position(|peer| peer.port() == port)
        .ok_or(io::ErrorKind::NotFound)?;
    let link = Link {
        from,
        to,
        conditions,
    };
    tokio::select! {
        () = link.shake_hands() => {}
        // The caller has given up.
        _ = caller.read_u8() => return Ok(()),
    }
    let mut target = connect(peers[to]).await?;
    caller.write_u8(1).await?;
    let ((from_caller, to_caller), (from_target, to_target)) = (caller.split(), target.split());
    tokio::select! {
        result = link.forward(from_caller, to_target) => result,
        result = link.forward(from_target, to_caller) => result,
    }
}

struct Link {
    from: usize,
    to: usize,
    conditions: watch::Receiver<Conditions>,
}

impl Link {
    fn transit_time(&self) -> Duration {
        self.conditions.borrow().transit_time(self.from, self.to)
    }

    /// Waits for the round trip that opens a connection.
    async fn shake_hands(&self) {
        self.until_connected().await;
        let round_trip = self.transit_time() + self.transit_time();
        if !round_trip.is_zero() {
            sleep(round_trip).await;
        }
    }

    async fn until_connected(&self) {
        _ = self
            .conditions
            .clone()
            .wait_for(|it| !it.is_cut(self.from, self.to))
            .await;
    }

    /// Forwards one direction until it ends. Each chunk has its own release time, so that a delay does
    /// not limit the bandwidth. A partition holds back the data and the end of the stream.
    async fn forward(
        &self,
        mut source: impl AsyncRead + Unpin,
        mut sink: impl AsyncWrite + Unpin,
    ) -> io::Result<()> {
        let (sender, mut in_transit) = mpsc::channel(CHUNKS_MAX);
        let read = async move {
            let mut buffer = vec![0; CHUNK_BYTES];
            while let Ok(length @ 1..) = source.read(&mut buffer).await {
                let release = Instant::now() + self.transit_time();
                sender
                    .send((release, buffer[..length].to_vec()))
                    .await
                    .map_err(io::Error::other)?;
            }
            io::Result::Ok(())
        };
        let write = async {
            while let Some((release, chunk)) = in_transit.recv().await {
                if release > Instant::now() {
                    sleep_until(release).await;
                }
                self.until_connected().await;
                sink.write_all(&chunk).await?;
            }
            self.until_connected().await;
            Ok(())
        };
        tokio::try_join!(read, write).map(drop)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::local::network::Port;

    async fn echo(mut stream: TcpStream) -> io::Result<()> {
        let (mut reader, mut writer) = stream.split();
        tokio::io::copy(&mut reader, &mut writer).await.map(drop)
    }

    #[tokio::test]
    async fn a_partition_holds_data_and_a_dead_node_refuses_connections() {
        let (dead, alive) = (Port::reserve().unwrap(), serve(echo).await.unwrap());
        let (conditions, receiver) = watch::channel(Conditions::default());
        let dialer = ProxyDialer(start(2, vec![dead.address, alive], receiver).await.unwrap());
        let error = dialer.dial(&dead.address.to_string()).await.err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);

        let mut stream = dialer.dial(&alive.to_string()).await.unwrap();
        conditions.send_modify(|it| it.cut_links = vec![(2, 1)]);
        stream.write_u64(7).await.unwrap();
        let moment = Duration::from_millis(100);
        assert!(timeout(moment, stream.read_u64()).await.is_err());
        assert!(
            timeout(moment, dialer.dial(&alive.to_string()))
                .await
                .is_err()
        );
        conditions.send_replace(Conditions::default());
        assert_eq!(stream.read_u64().await.unwrap(), 7);
    }
}
