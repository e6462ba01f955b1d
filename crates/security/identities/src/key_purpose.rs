use squorum_records::{RecordKey, RecordKind};

/// The purpose of a cluster key. The discriminants are part of the persistent format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum KeyPurpose {
    /// Signs session tokens and derives their secrets.
    Session = 1,
    /// Signs receipt handles.
    ReceiptHandle = 2,
    /// Signs SNS notifications.
    Sns = 3,
    /// Computes the keyed deduplication digests of FIFO queues and topics.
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
