use tokio::runtime::Handle;

use crate::options::ApplyOn;

/// A wrapper for a value that deletes files when it is dropped.
///
/// Some file systems take about one second per GiB to delete a file, so the value is dropped on
/// Tokio's blocking pool. In [`ApplyOn::Caller`] mode, it is dropped inline.
pub(super) struct BackgroundDrop<T: Send + 'static> {
    value: Option<T>,
    apply_on: ApplyOn,
}

impl<T: Send + 'static> BackgroundDrop<T> {
    pub(super) fn new(value: T, apply_on: ApplyOn) -> BackgroundDrop<T> {
        let value = Some(value);
        BackgroundDrop { value, apply_on }
    }

    pub(super) fn into_inner(mut self) -> T {
        self.value
            .take()
            .expect("the value is only taken by into_inner or drop")
    }
}

impl<T: Send + 'static> Drop for BackgroundDrop<T> {
    fn drop(&mut self) {
        if self.apply_on == ApplyOn::OwnThread
            && let (Some(value), Ok(runtime)) = (self.value.take(), Handle::try_current())
        {
            runtime.spawn_blocking(move || drop(value));
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::sync::mpsc;
    use std::thread::{self, ThreadId};
    use std::time::Duration;

    use super::*;

    struct Files(mpsc::Sender<ThreadId>);

    impl Drop for Files {
        fn drop(&mut self) {
            self.0.send(thread::current().id()).unwrap();
        }
    }

    fn deleting_thread(apply_on: ApplyOn) -> ThreadId {
        let (deleted, thread) = mpsc::channel();
        drop(BackgroundDrop::new(Files(deleted), apply_on));
        thread.recv_timeout(Duration::from_secs(60)).unwrap()
    }

    #[tokio::test]
    async fn files_are_deleted_in_the_background_only_in_threaded_mode() {
        assert_ne!(deleting_thread(ApplyOn::OwnThread), thread::current().id());
        assert_eq!(deleting_thread(ApplyOn::Caller), thread::current().id());
    }
}
