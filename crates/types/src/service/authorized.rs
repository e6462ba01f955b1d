use std::ops::Deref;

/// Wraps a value to show that the request is authorized to act on it. Operations on queues and
/// topics only accept wrapped values, so code that skips the authorization check does not compile.
#[derive(Clone, Debug)]
pub struct Authorized<T>(T);

impl<T> Authorized<T> {
    /// Marks `subject` as authorized. Call this only after the request pipeline has allowed the
    /// access, or for internal work that no client requested.
    pub fn new(subject: T) -> Authorized<T> {
        Authorized(subject)
    }

    /// Converts the value while preserving its authorization.
    pub fn map<U>(self, make: impl FnOnce(T) -> U) -> Authorized<U> {
        Authorized(make(self.0))
    }

    /// Like [`map`](Self::map), but the conversion can fail.
    pub fn try_map<U, E>(self, make: impl FnOnce(T) -> Result<U, E>) -> Result<Authorized<U>, E> {
        make(self.0).map(Authorized)
    }

    pub fn as_ref(&self) -> Authorized<&T> {
        Authorized(&self.0)
    }

    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T> Deref for Authorized<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
