//! Runs async code from a blocking command.

use std::io;

/// Runs a future to completion on the calling thread.
pub fn block_on<T>(future: impl Future<Output = T>) -> io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let output = runtime.block_on(future);
    // Shut down in the background, because dropping the runtime would block if a DNS lookup is
    // stuck.
    runtime.shutdown_background();
    Ok(output)
}
