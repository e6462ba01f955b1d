//! Runs async code from a blocking command.

use std::io;
use std::sync::OnceLock;

use tokio::runtime::{Builder, Runtime};

/// Runs a future to completion on the calling thread.
pub fn block_on<T>(future: impl Future<Output = T>) -> io::Result<T> {
    let runtime = new_runtime()?;
    let output = runtime.block_on(future);
    // Shut down in the background, because dropping the runtime would block if a DNS lookup is
    // stuck.
    runtime.shutdown_background();
    Ok(output)
}

/// Like [`block_on`], but the tasks of the future's connections stay, so that later requests can use
/// them.
pub fn block_on_request<T>(request: impl Future<Output = T>) -> io::Result<T> {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    if RUNTIME.get().is_none() {
        let _ = RUNTIME.set(new_runtime()?);
    }
    Ok(RUNTIME.wait().block_on(async {
        // Nothing has run since the last request, so notice first which connections were closed.
        tokio::task::yield_now().await;
        request.await
    }))
}

fn new_runtime() -> io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

/// Runs a function that calls [`block_on`], which a thread of another runtime must not do.
pub(crate) fn outside_runtime<T: Send>(run: impl FnOnce() -> T + Send) -> T {
    if tokio::runtime::Handle::try_current().is_err() {
        return run();
    }
    let result = std::thread::scope(|scope| scope.spawn(run).join());
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
