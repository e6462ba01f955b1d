//! Stores objects in an S3 bucket, using the AWS SDK.
//!
//! We use only the four requests that every compatible service has: `ListObjectsV2`, `GetObject`,
//! `PutObject` and `DeleteObject`.

mod compatibility;
mod connection;
mod credentials;
mod failure;
mod options;
mod retry;

use std::sync::Arc;
use std::time::SystemTime;

use aws_sdk_s3::operation::list_objects_v2::ListObjectsV2Output;
use aws_sdk_s3::types::{self, ObjectStorageClass, ServerSideEncryption};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use md5::{Digest, Md5};

use self::compatibility::{NOT_A_LISTING, Subject};
use self::connection::{Connection, Timeouts};
use self::failure::advise;
pub use self::options::{AddressingStyle, S3Encryption, S3Keys, S3Options};
use super::{Deletion, Folder, Object, StoreError};

/// Maximum number of pages in a listing. A page normally has 1,000 objects.
const PAGES_MAX: usize = 1_000_000;
const NOT_FOUND: &str = "the service responded with HTTP 404; check --s3-endpoint and the bucket";
const ENCRYPTION_ADVICE: &str = "check that the credentials may write objects and, if the bucket's \
     policy requires server-side encryption, that --s3-encryption and --s3-kms-key match it";

#[derive(Clone, Debug)]
pub(super) struct Bucket {
    connection: Arc<Connection>,
    timeouts: Timeouts,
    name: String,
    /// The start of every key, which is empty or ends in a slash.
    prefix: String,
    encryption: Option<ServerSideEncryption>,
    kms_key: Option<String>,
}

impl Bucket {
    pub(super) fn new(name: &str, prefix: &str, options: &S3Options) -> Result<Bucket, String> {
        Ok(Bucket {
            connection: Arc::new(Connection::new(options)?),
            timeouts: Timeouts::NORMAL,
            name: name.to_owned(),
            prefix: match prefix {
                "" => String::new(),
                prefix => format!("{prefix}/"),
            },
            encryption: options.encryption.map(|encryption| match encryption {
                S3Encryption::Aes256 => ServerSideEncryption::Aes256,
                S3Encryption::Kms => ServerSideEncryption::AwsKms,
                S3Encryption::DualLayerKms => ServerSideEncryption::AwsKmsDsse,
            }),
            kms_key: options.kms_key.clone(),
        })
    }

    pub(super) fn with_short_timeouts(&self) -> Bucket {
        Bucket {
            timeouts: Timeouts::SHORT,
            ..self.clone()
        }
    }

    pub(super) async fn list(&self, folder: Folder) -> Result<Vec<Object>, StoreError> {
        let prefix = match folder.name {
            "" => self.prefix.clone(),
            name => format!("{}{name}/", self.prefix),
        };
        let (mut token, mut objects) = (None, Vec::new());
        for _ in 0..PAGES_MAX {
            let page = self.page(&prefix, folder, token.clone()).await?;
            for entry in page.contents() {
                let name = entry.key().and_then(|key| key.strip_prefix(&prefix));
                if let Some(name) = name.filter(|name| (folder.owns)(name)) {
                    objects.push(object(name, entry).ok_or_else(|| other(NOT_A_LISTING))?);
                }
            }
            // An incomplete list of manifests would make `prune` delete chunks that are in use.
            let next = page.next_continuation_token.filter(|it| !it.is_empty());
            token = match (next, page.is_truncated) {
                (None, Some(true)) => {
                    return Err(other("the service does not support ListObjectsV2"));
                }
                (None, _) | (_, Some(false)) => return Ok(objects),
                (next, _) if next == token => break,
                (next, _) => next,
            };
        }
        Err(other("the listing does not end"))
    }

    async fn page(
        &self,
        prefix: &str,
        folder: Folder,
        token: Option<String>,
    ) -> Result<ListObjectsV2Output, StoreError> {
        let page = (self.connection).send(Subject::Listing, self.timeouts, |settings| {
            (self.connection.client.list_objects_v2())
                .bucket(&self.name)
                .prefix(prefix)
                .set_delimiter((!folder.is_divided).then(|| "/".to_owned()))
                .set_continuation_token(token)
                .customize()
                .config_override(settings)
                .send()
        });
        match page.await {
            Err(StoreError::Missing) => Err(other(NOT_A_LISTING)),
            page => page,
        }
    }

    pub(super) async fn get(&self, key: &str, bytes_max: usize) -> Result<Bytes, StoreError> {
        let output = (self.connection).send(Subject::Object, self.timeouts, |settings| {
            (self.connection.client.get_object())
                .bucket(&self.name)
                .key(self.key(key))
                .customize()
                .config_override(settings)
                .send()
        });
        // The transport has already received the whole body.
        let body = output.await?.body.collect().await;
        let contents = body.map_err(|it| other(&it.to_string()))?.into_bytes();
        match contents.len() <= bytes_max {
            true => Ok(contents),
            false => Err(StoreError::TooLarge),
        }
    }

    pub(super) async fn write(&self, key: &str, contents: Bytes) -> Result<(), StoreError> {
        let output = (self.connection).send(Subject::Object, self.timeouts, |settings| {
            (self.connection.client.put_object())
                .bucket(&self.name)
                .key(self.key(key))
                // Object Lock requires a checksum, and this is the only one that every service accepts.
                .content_md5(STANDARD.encode(Md5::digest(&contents)))
                .set_server_side_encryption(self.encryption.clone())
                .set_ssekms_key_id(self.kms_key.clone())
                .body(contents.into())
                .customize()
                .config_override(settings)
                .send()
        });
        match output.await {
            Err(StoreError::Denied(reason)) => Err(advise(&reason, ENCRYPTION_ADVICE)),
            Err(StoreError::Missing) => Err(other(NOT_FOUND)),
            output => output.map(drop),
        }
    }

    pub(super) async fn delete(&self, key: &str) -> Result<Deletion, StoreError> {
        let output = (self.connection).send(Subject::Object, self.timeouts, |settings| {
            (self.connection.client.delete_object())
                .bucket(&self.name)
                .key(self.key(key))
                .customize()
                .config_override(settings)
                .send()
        });
        Ok(match output.await?.delete_marker {
            Some(true) => Deletion::Versioned,
            _ => Deletion::Removed,
        })
    }

    fn key(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }
}

fn object(name: &str, entry: &types::Object) -> Option<Object> {
    Some(Object {
        name: name.to_owned(),
        bytes: entry.size?.try_into().ok()?,
        modified_at: SystemTime::try_from(entry.last_modified?).ok()?,
        is_archived: matches!(
            entry.storage_class,
            Some(ObjectStorageClass::Glacier | ObjectStorageClass::DeepArchive)
        ),
    })
}

fn other(reason: &str) -> StoreError {
    StoreError::Other(reason.to_owned())
}
