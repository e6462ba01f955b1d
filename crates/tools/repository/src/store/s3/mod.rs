//! Stores objects in an S3 bucket.
//!
//! We use only the four requests that every compatible service has: `ListObjectsV2`, `GetObject`,
//! `PutObject` and `DeleteObject`.

mod connection;
mod failure;

use bytes::Bytes;
use http::Method;
use squorum_client::aws::Element;
use squorum_client::transport::percent_encode;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use self::connection::Connection;
pub use self::connection::{AddressingStyle, S3Keys, S3Options};
use super::{Deletion, Folder, Object, StoreError};

/// Maximum number of pages in a listing. A page normally has 1,000 objects.
const PAGES_MAX: usize = 1_000_000;

#[derive(Debug)]
pub(super) struct Bucket {
    connection: Connection,
    /// The start of every key, which is empty or ends in a slash.
    prefix: String,
}

impl Bucket {
    pub(super) fn new(name: &str, prefix: &str, options: &S3Options) -> Result<Bucket, String> {
        Ok(Bucket {
            connection: Connection::new(name, options)?,
            prefix: match prefix {
                "" => String::new(),
                prefix => format!("{prefix}/"),
            },
        })
    }

    pub(super) async fn list(&self, folder: Folder) -> Result<Vec<Object>, StoreError> {
        let prefix = format!("{}{}/", self.prefix, folder.name);
        let delimiter = if folder.is_divided {
            ""
        } else {
            "&delimiter=%2F"
        };
        let first = format!("?list-type=2&prefix={}{delimiter}", percent_encode(&prefix));
        let (mut target, mut objects) = (first.clone(), Vec::new());
        for _ in 0..PAGES_MAX {
            let page = self.page(&target).await?;
            for entry in page.children.iter().filter(|it| it.name == "Contents") {
                let name = entry.text_of("Key").strip_prefix(&prefix);
                if let Some(name) = name.filter(|name| (folder.owns)(name)) {
                    objects.push(object(name, entry).ok_or_else(not_a_listing)?);
                }
            }
            // An incomplete list of manifests would make `prune` delete chunks that are in use.
            target = match (
                page.text_of("NextContinuationToken"),
                page.text_of("IsTruncated"),
            ) {
                ("", "true") => return Err(other("the service does not support ListObjectsV2")),
                ("", _) | (_, "false") => return Ok(objects),
                (token, _) => format!("{first}&continuation-token={}", percent_encode(token)),
            };
        }
        Err(other("the listing does not end"))
    }

    async fn page(&self, target: &str) -> Result<Element, StoreError> {
        let response = match self
            .connection
            .send(Method::GET, target, Bytes::new())
            .await
        {
            Err(StoreError::Missing) => return Err(not_a_listing()),
            response => response?,
        };
        let page = Element::parse(String::from_utf8_lossy(response.body()).as_bytes());
        let page = page.filter(|page| page.name.starts_with("ListBucket"));
        page.ok_or_else(not_a_listing)
    }

    pub(super) async fn get(&self, key: &str, bytes_max: usize) -> Result<Bytes, StoreError> {
        let path = self.path(key);
        let response = self
            .connection
            .send(Method::GET, &path, Bytes::new())
            .await?;
        let contents = Some(response.into_body()).filter(|it| it.len() <= bytes_max);
        contents.ok_or(StoreError::TooLarge)
    }

    pub(super) async fn write(&self, key: &str, contents: Bytes) -> Result<(), StoreError> {
        let path = self.path(key);
        self.connection
            .send(Method::PUT, &path, contents)
            .await
            .map(drop)
    }

    pub(super) async fn delete(&self, key: &str) -> Result<Deletion, StoreError> {
        let path = self.path(key);
        let response = self
            .connection
            .send(Method::DELETE, &path, Bytes::new())
            .await?;
        let is_set = |name| response.headers().get(name).is_some_and(|it| it == "true");
        Ok(
            match is_set("x-amz-delete-marker") || is_set("x-oss-delete-marker") {
                true => Deletion::Versioned,
                false => Deletion::Removed,
            },
        )
    }

    fn path(&self, key: &str) -> String {
        let key = format!("/{}{key}", self.prefix);
        Vec::from_iter(key.split('/').map(percent_encode)).join("/")
    }
}

fn object(name: &str, entry: &Element) -> Option<Object> {
    let modified_at = OffsetDateTime::parse(entry.text_of("LastModified"), &Rfc3339).ok()?;
    Some(Object {
        name: name.to_owned(),
        bytes: entry.text_of("Size").parse().ok()?,
        modified_at: modified_at.into(),
        is_archived: matches!(entry.text_of("StorageClass"), "GLACIER" | "DEEP_ARCHIVE"),
    })
}

fn not_a_listing() -> StoreError {
    other(
        "the response is not a list of objects; check that --s3-endpoint is the URL of the S3 API, \
         and that it does not include the bucket",
    )
}

fn other(reason: &str) -> StoreError {
    StoreError::Other(reason.to_owned())
}
