//! `Debug` implementations that redact the contents of messages containing secrets.

use std::fmt;

use crate::{backup, identity, meta, push, topic};

macro_rules! hide {
    ($($message:ty, $name:literal;)*) => {$(
        impl fmt::Debug for $message {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(concat!($name, " { .. }"))
            }
        }
    )*};
}

hide! {
    backup::Row, "Row";
    identity::AccessKey, "AccessKey";
    identity::Access, "Access";
    identity::AccountKey, "AccountKey";
    identity::ClusterKey, "ClusterKey";
    identity::SessionToken, "SessionToken";
    meta::RecordPut, "RecordPut";
    meta::RecordRow, "RecordRow";
    push::EndpointSecret, "EndpointSecret";
    topic::SigningKey, "SigningKey";
}
