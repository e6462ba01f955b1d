use std::fmt;

/// The credentials that requests are signed with. The `Debug` output omits the secrets.
#[derive(Clone)]
pub(crate) struct Credentials {
    pub(crate) access_key_id: String,
    pub(crate) secret_access_key: String,
    pub(crate) session_token: Option<String>,
    pub(crate) region: String,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, region) = (&self.access_key_id, &self.region);
        write!(
            f,
            "Credentials {{ access_key_id: {id}, region: {region}, .. }}"
        )
    }
}
