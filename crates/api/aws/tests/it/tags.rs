//! Tests for queue tags.

use serde_json::json;

use crate::client::{QUEUE, TestServer};

#[tokio::test]
async fn tags_are_added_listed_and_removed() {
    let running = TestServer::start().await;
    let mut client = running.client().await;
    let body = json!({"QueueName": "orders", "tags": {"b": "1", "ä ö": "", "a": 7}}).to_string();
    assert_eq!(client.call("CreateQueue", body).await.status, 200);
    let list = json!({"QueueUrl": QUEUE}).to_string();
    let found = client.call("ListQueueTags", &list).await;
    let expected = r#"{"Tags":{"a":"7","b":"1","ä ö":""}}"#;
    assert_eq!(found.text(), expected, "tags should be sorted by key");
    let tag = json!({"QueueUrl": QUEUE, "Tags": {"b": "2", "_.:/=+-@": "_.:/=+-@"}}).to_string();
    let tagged = client.call("TagQueue", tag).await;
    assert_eq!((tagged.status, tagged.text().as_str()), (200, ""));
    let keys = ["a", "b", "b", "none", "ä ö", "aws:none"];
    let untag = json!({"QueueUrl": QUEUE, "TagKeys": keys}).to_string();
    let untagged = client.call("UntagQueue", untag).await;
    assert_eq!((untagged.status, untagged.text().as_str()), (200, ""));
    let found = client.call("ListQueueTags", &list).await;
    assert_eq!(found.json(), json!({"Tags": {"_.:/=+-@": "_.:/=+-@"}}));
    let untag = json!({"QueueUrl": QUEUE, "TagKeys": ["_.:/=+-@"]}).to_string();
    client.call("UntagQueue", untag).await;
    let found = client.call("ListQueueTags", &list).await;
    assert_eq!(found.json(), json!({}), "an empty map should be omitted");
}
