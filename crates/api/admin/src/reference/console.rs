//! The documentation of the routes that exist for the web console.

use squorum_admin_api::session::Session;
use squorum_admin_api::topic_match::{MatchRequest, TopicMatches};

use super::routes::{ACCOUNT, REGION, RouteDoc, route};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<RouteDoc> {
    vec![
        route("GET /session", "Returns the authentication mode and the caller's identity.")
            .details("An unsigned request needs no quorum. If the request is signed, the signature \
                 is verified, but the caller needs no permission.")
            .response::<Session>(),
        route("POST /topics/{account}/{name}/match", "Lists the subscriptions that would receive a message.")
            .details("The message is tested against each subscription's filter policy, and is not \
                 published. The request body may have up to 2 MiB. Because the route changes \
                 nothing, it needs credentials only when a GET route does.")
            .parameters(&[ACCOUNT, ("{name}", "The name of the topic."), REGION])
            .request::<MatchRequest>()
            .response::<TopicMatches>(),
    ]
}
