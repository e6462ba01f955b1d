use tokio::sync::watch;

/// Waits until shutdown is signaled or the sender is dropped.
pub async fn stopped(shutdown: &mut watch::Receiver<bool>) {
    // An error means that the node has been dropped. Discard the result immediately, because it
    // holds a read lock on the channel.
    let _ = shutdown.wait_for(|stop| *stop).await;
}
