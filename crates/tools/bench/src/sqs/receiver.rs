use bytes::Bytes;
use serde_json::json;
use squorum_load::{Action, Connection};

use super::delete_request::DeleteRequest;
use super::outcome::{chain, rejection};
use super::scan::for_each_member;
use crate::backend::{Outcome, Receiver};
use crate::workload::Workload;

const WAIT_SECONDS: u64 = 1;

#[derive(Debug)]
pub struct SqsReceiver {
    connection: Connection,
    url: String,
    receive_body: String,
    delete_request: DeleteRequest,
}

impl SqsReceiver {
    pub(super) fn new(connection: Connection, url: &str, workload: &Workload) -> SqsReceiver {
        let receive_body = json!({
            "QueueUrl": url,
            "MaxNumberOfMessages": workload.batch,
            "WaitTimeSeconds": WAIT_SECONDS,
            "VisibilityTimeout": workload.visibility_timeout.as_secs(),
        });
        SqsReceiver {
            connection,
            url: url.to_owned(),
            receive_body: receive_body.to_string(),
            delete_request: DeleteRequest::new(url),
        }
    }
}

impl Receiver for SqsReceiver {
    /// The receipt handle as it appears in the response, including JSON escapes.
    type Handle = Bytes;

    fn endpoint(&self) -> usize {
        self.connection.endpoint()
    }

    async fn receive(&mut self, mut each: impl FnMut(Bytes, &[u8])) -> Result<(), String> {
        let request = self.receive_body.as_bytes();
        let response = match self.connection.call(Action::ReceiveMessage, request).await {
            Ok(response) if response.status == 200 => response.body,
            Ok(response) => return Err(rejection("receive", &response)),
            Err(error) => return Err(format!("receive: {}", chain(&error))),
        };
        let (mut handles, mut bodies) = (Vec::new(), Vec::new());
        for_each_member(&response, |key, value| match (key, value) {
            (b"ReceiptHandle", Some(handle)) => handles.push(response.slice_ref(handle)),
            (b"Body", Some(body)) => bodies.push(response.slice_ref(body)),
            _ => (),
        });
        // Each message has exactly one receipt handle and one body, so the nth handle belongs to
        // the nth body. This is true whichever of the two fields comes first in the JSON.
        for (handle, body) in handles.into_iter().zip(bodies) {
            each(handle, &body);
        }
        Ok(())
    }

    async fn delete<'a>(&mut self, handles: impl ExactSizeIterator<Item = &'a Bytes>) -> Outcome {
        let (action, body) = self.delete_request.with_handles(handles);
        Outcome::from_response(self.connection.call(action, body).await, "delete")
    }

    async fn release(&mut self, handle: Bytes) {
        let (url, handle) = (json!(self.url), String::from_utf8_lossy(&handle));
        let body =
            format!(r#"{{"QueueUrl":{url},"ReceiptHandle":"{handle}","VisibilityTimeout":0}}"#);
        let _ = (self
            .connection
            .call(Action::ChangeMessageVisibility, body.as_bytes()))
        .await;
    }
}
