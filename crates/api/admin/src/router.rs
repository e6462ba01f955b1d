//! Matches requests to routes.

use std::collections::BTreeMap;

use axum::Extension;
use axum::response::{IntoResponse, Response};
use http::header::ALLOW;
use http::{Method, StatusCode};
use percent_encoding::percent_decode_str;

use crate::hosts::Hosts;
use crate::routes::{self, CHANGE_MEMBERS, GET_STATUS, Route, Rule, Target};

pub(crate) struct Router {
    paths: matchit::Router<Vec<Route>>,
    /// Fallback routes for unmatched requests. They require authorization too, so that an
    /// unauthorized caller cannot discover which routes exist.
    unknown_read: Route,
    unknown_write: Route,
}

/// The methods that a path supports. They are sent in the `Allow` header if a request uses any
/// other method.
#[derive(Clone, Debug)]
pub(crate) struct Allowed(String);

pub(crate) struct Matched<'a> {
    pub(crate) route: &'a Route,
    pub(crate) target: Target,
    pub(crate) allowed: Option<Allowed>,
}

impl Router {
    pub(crate) fn new() -> Router {
        let mut by_path = BTreeMap::<_, Vec<_>>::new();
        for route in routes::sections().into_iter().flat_map(|(_, it)| it) {
            by_path.entry(route.path).or_default().push(route);
        }
        let mut paths = matchit::Router::new();
        for (path, routes) in by_path {
            paths
                .insert(path, routes)
                .expect("route paths should not conflict");
        }
        Router {
            paths,
            unknown_read: Route::get("", Rule::Cluster(GET_STATUS), unknown).hosts(Hosts::Any),
            unknown_write: Route::post("", Rule::Cluster(CHANGE_MEMBERS), unknown)
                .hosts(Hosts::Any),
        }
    }

    pub(crate) fn find(&self, method: &Method, path: &str) -> Matched<'_> {
        let method = if method == Method::HEAD {
            &Method::GET
        } else {
            method
        };
        let mut matched = Matched {
            route: if method == Method::GET {
                &self.unknown_read
            } else {
                &self.unknown_write
            },
            target: Target::default(),
            allowed: None,
        };
        let Ok(found) = self.paths.at(path) else {
            return matched;
        };
        let Some(route) = found.value.iter().find(|route| route.method == method) else {
            let names = found.value.iter().map(|route| match route.method {
                Method::GET => "GET,HEAD",
                ref other => other.as_str(),
            });
            matched.allowed = Some(Allowed(names.collect::<Vec<_>>().join(",")));
            return matched;
        };
        let segment = |name| {
            let encoded = found.params.get(name).unwrap_or_default();
            percent_decode_str(encoded).decode_utf8_lossy().into_owned()
        };
        (matched.target.account, matched.target.name) = (segment("account"), segment("name"));
        matched.target.group = segment("group");
        matched.route = route;
        matched
    }
}

async fn unknown(Extension(allowed): Extension<Option<Allowed>>) -> Response {
    match allowed {
        Some(Allowed(methods)) => {
            (StatusCode::METHOD_NOT_ALLOWED, [(ALLOW, methods)]).into_response()
        }
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn only_the_health_routes_are_public() {
        let router = Router::new();
        for (method, path, rule) in [
            (Method::GET, "/health/live", Rule::Public),
            (Method::HEAD, "/health/ready", Rule::Public),
            (Method::GET, "/healthy", Rule::Cluster(GET_STATUS)),
            (Method::GET, "/health/../status", Rule::Cluster(GET_STATUS)),
            (Method::HEAD, "/status", Rule::Status(GET_STATUS)),
            (Method::POST, "/access", Rule::Owner),
            (Method::POST, "/anything", Rule::Cluster(CHANGE_MEMBERS)),
            (Method::DELETE, "/status", Rule::Cluster(CHANGE_MEMBERS)),
        ] {
            assert_eq!(
                router.find(&method, path).route.rule,
                rule,
                "{method} {path}"
            );
        }
    }

    #[test]
    fn path_segments_are_decoded() {
        let router = Router::new();
        let matched = router.find(&Method::GET, "/queues/%3111122223333/ord%65rs/messages");
        assert_eq!(matched.route.rule, Rule::Messages("squorum:PeekMessages"));
        let Target { account, name, .. } = matched.target;
        assert_eq!((&*account, &*name), ("111122223333", "orders"));
    }
}
