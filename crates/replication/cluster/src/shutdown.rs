use tokio::sync::watch;

/// Waits until shutdown is signaled or the sender is dropped.
pub async fn stopped(shutdown: &mut watch::Receiver<bool>) {
    // An error means that the node has been dropped, which we also treat as a shutdown. Don't keep
    // the result, because on success it holds a read lock on the channel.
    let _ = shutdown.wait_for(|stop| *stop).await;
}
