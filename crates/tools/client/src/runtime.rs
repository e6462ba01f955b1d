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

/// Runs a function that calls [`block_on`], which a thread of another runtime must not do.
pub(crate) fn outside_runtime<T: Send>(run: impl FnOnce() -> T + Send) -> T {
    if tokio::runtime::Handle::try_current().is_err() {
        return run();
    }
    let result = std::thread::scope(|scope| scope.spawn(run).join());
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
