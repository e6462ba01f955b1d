use squorum_records::{RecordKey, RecordKind};

/// The purpose of a cluster key. The discriminants are part of the persistent format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum KeyPurpose {
    /// The key signs session tokens and is used to derive each session's secret access key.
    Session = 1,
    /// The key signs receipt handles.
    ReceiptHandle = 2,
    /// The key signs SNS notifications.
    Sns = 3,
    /// The key is used to compute the digests with which FIFO queues and topics detect duplicate
    /// messages.
    Deduplication = 4,
}

impl KeyPurpose {
    pub const ALL: [KeyPurpose; 4] = [
        KeyPurpose::Session,
        KeyPurpose::ReceiptHandle,
        KeyPurpose::Sns,
        KeyPurpose::Deduplication,
    ];

    pub fn record_key(self) -> RecordKey {
        RecordKey::new(RecordKind::KeyRing, &[&[self as u8]])
    }
}
