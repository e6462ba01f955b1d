//! Decides which routes accept unauthenticated requests only for an allowed host name.
//!
//! A page that uses DNS rebinding sends its own name in the `Host` header, and a browser does not
//! always add another header that gives it away. A route therefore needs an allowed host unless its
//! declaration says otherwise.

/// The host names under which a route accepts unauthenticated requests.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Hosts {
    Allowed,
    /// Any name, unless the admin port listens only on a loopback address. This is for the routes
    /// that scrapers and scripts already call under any name. Do not use it for a new route.
    Any,
    /// Any name once authentication is enabled, because the console must then be able to show its
    /// sign-in form.
    AnyOnceAuthenticated,
}

/// The properties of a node that affect which host names it accepts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exposure {
    /// Whether the admin port listens only on a loopback address.
    pub(crate) is_loopback_only: bool,
    pub(crate) is_authentication_enabled: bool,
}

/// Returns `true` if an unauthenticated request for the route must name an allowed host.
pub(crate) fn needs_known_host(hosts: Hosts, exposure: Exposure) -> bool {
    match hosts {
        Hosts::Allowed => true,
        Hosts::Any => exposure.is_loopback_only,
        Hosts::AnyOnceAuthenticated => !exposure.is_authentication_enabled,
    }
}
