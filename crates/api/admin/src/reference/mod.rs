//! Generates the OpenAPI document from the route table, and the reference page from that document.
//! A test checks that the committed files are current.
#![allow(clippy::unwrap_used)]

mod openapi;
mod page;
mod schema;

use crate::generated::{assert_file_is_current, assert_page_is_current};

const INTRODUCTION: &str = "\
Every node serves an HTTP API on its admin port, 9325 by default. The `squorum` commands use this API, and
you can call it from your own tools. You can send a request to any node.

## Requests and responses

The body of a POST request must be JSON, must have the header `Content-Type: application/json`, and must not
exceed 16 KiB, except where noted. Every GET route also accepts HEAD. A successful response has status 200 and,
except where noted, a JSON body. Ignore any response fields that are not documented.

A node ID is a string of 16 hexadecimal digits. In a path, `{account}` is a 12-digit account ID, `{group}` is
the name of a schedule group, and `{name}` is the name of the queue, topic, function or schedule.

The body of an error response is plain text:

| Status | Meaning |
|---|---|
| 400 | A parameter or the request body is invalid. |
| 401 | The route requires credentials, but the request has none. |
| 403 | The credentials are invalid, or the caller does not have the required permission. |
| 404 | The route or the resource does not exist. |
| 405 | The route does not support the method. |
| 409 | The change is not possible in the cluster's current state. |
| 413 | The request body is too large. |
| 415 | The content type is not `application/json`. |
| 429 | The caller has exceeded a request or connection limit. |
| 500 | An internal error occurred. |
| 503 | The node is starting, or it cannot reach a quorum or a shard's leader. |

Strings in responses can contain untrusted text from clients, such as message bodies. The API applies only
standard JSON escaping, so take care when you print these strings to a terminal.

## Authentication

There are two ways to authenticate:

- **Signature.** Sign the request with AWS Signature Version 4, using the service name `squorum`. The caller's
  policies must allow the route's permission. If a route applies to a single queue or to schedules, the
  permission is checked against that resource. The permission on a topic is sufficient for that topic's routes.
  Otherwise, it is checked against the resource
  `arn:aws:squorum:us-east-1:000000000000:cluster`. `AdministratorAccess` is the only AWS managed policy that
  includes the `squorum:` permissions.
- **Owner token.** Send the contents of the file `owner-token`, from the node's data directory, in the
  `X-Squorum-Owner` header. The token grants access to every route on that node. It changes each time the node
  starts.

Whether credentials are required depends on the cluster's authentication mode:

| Mode | GET routes | POST routes |
|---|---|---|
| Disabled | Not required | Not required |
| Prepared | Not required | Required |
| Enabled | Required | Required |

In every mode, `/access` requires the owner token and the health checks require no credentials. Until
authentication is enabled, a node that listens beyond loopback rejects all other requests that lack the owner
token, unless it has `--allow-unauthenticated`.

When authentication is enabled, a node must be able to reach a quorum in order to verify signatures. Without a
quorum, it returns 503 for signed requests, but you can still read `/status` with the owner token. A node that
needs authentication also accepts only the owner token while it is starting. Any other node serves `/status` and
`/metrics` without credentials while it is starting.

While authentication is disabled, `/status`, `/metrics`, `/problems`, `/history` and the `/queues` routes that need
only `squorum:GetStatus` work without a quorum. If the node cannot confirm its queues, counts and problems, the
response has the field `stale`, which gives the reason. An empty list of problems then proves nothing. A request
for a queue that the node does not know fails with 503 unless a quorum confirms its absence. A node that may serve
without authentication keeps doing so on these routes if it was cut off before authentication was enabled.

The node rejects an unauthenticated request that comes from a web page of another origin. Routes such as
`/problems`, `/schedules` and `/rebalance` also require that such a request names an IP address, `localhost`, the host of `--public-url` or a name
from `--allowed-hosts` in its `Host` header.

## Console and AWS APIs

Unless the node runs with `--console off`, the admin port also serves the following paths.

| Path | Purpose |
|---|---|
| `GET /` | Redirects to the web console. |
| `GET /console/` | Returns the web console. Its files need no credentials. |
| `POST /aws` | Serves the SQS, SNS, IAM and STS APIs. |
| `PUT /2015-03-31/event-source-mappings/{id}` | Serves Lambda's `UpdateEventSourceMapping`. |
| `/schedules/{name}` | Serves the Scheduler's actions on one schedule. |

The AWS APIs have the same protocols, size limits, errors, permissions and audit events as on the SQS port. Sign
the request for the AWS service, such as `sqs`. Unlike the SQS port, the admin port rejects `ReceiveMessage` and
IAM requests from browsers, and it ignores `--auto-create-queues`. URLs in its responses refer to the SQS port.
";

#[test]
fn the_admin_api_reference_is_current() {
    let document = openapi::document();
    assert_file_is_current("admin-api.openapi.json", &format!("{document:#}\n"));
    assert_page_is_current("admin-api.md", &page::page(&document));
}
