//! Decides which routes accept unauthenticated requests only for an allowed host name.
//!
//! A page that uses DNS rebinding sends its own name in the `Host` header, and a browser does not
//! always add another header that gives it away. A route therefore needs an allowed host unless it
//! is listed here.

use crate::routes::Rule;

/// The routes that scrapers and scripts already call under any name. Do not add new routes.
const ANY_HOST: [&str; 21] = [
    // The fallback routes, which only return errors.
    "",
    "/health/live",
    "/health/ready",
    "/metrics",
    "/status",
    "/status/queue",
    "/queues",
    "/queues/{account}/{name}",
    MESSAGES,
    "/topics",
    "/topics/{account}/{name}",
    "/functions",
    "/policy/explain",
    "/keys",
    "/nodes",
    "/upgrade",
    "/backup",
    "/backup/chunks",
    "/backup/chunk",
    "/restore",
    "/restore/chunk",
];

const MESSAGES: &str = "/queues/{account}/{name}/messages";

/// The properties of a node that affect which host names it accepts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exposure {
    /// Whether the admin port listens only on a loopback address.
    pub(crate) is_loopback_only: bool,
    pub(crate) is_authentication_enabled: bool,
}

/// Returns `true` if an unauthenticated request for the route must name an allowed host.
pub(crate) fn needs_known_host(path: &str, rule: Rule, exposure: Exposure) -> bool {
    match (path, rule) {
        // The console must be able to show its sign-in form under any name.
        (_, Rule::Session) => !exposure.is_authentication_enabled,
        (MESSAGES, _) => exposure.is_loopback_only,
        _ => !ANY_HOST.contains(&path),
    }
}
