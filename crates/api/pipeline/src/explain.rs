//! Simulates the authorization of an operation, for `squorum policy explain` and the console.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use bytes::Bytes;
use squorum_http::Origin;
use squorum_identities::{AccessState, Credential};
use squorum_policy::{Identity, KeyValue, Keys, PolicyDecision, Principal};
use squorum_types::{AccountId, Region};

use crate::Backend;
use crate::authorize::{AuthorizationOutcome, Evaluator};
use crate::{
    AccessError, AccessRequest, Call, ConditionKeys, Operation, Permission, Pipeline, Request,
    Requester,
};

/// The prefixes of the condition keys whose values come from a request's parameters.
const PARAMETER_KEYS: [&str; 4] = ["aws:requesttag/", "aws:tagkeys", "sns:", "lambda:"];

/// The principal and context of a simulated request.
#[derive(Debug)]
pub struct Simulation {
    pub principal: Principal,
    /// The account to use if the resource is specified only by name. In that case, the region is
    /// taken from `region`.
    pub account: AccountId,
    pub region: Region,
    /// The condition keys to simulate, as name-value pairs. Names must be lowercase. To give a key
    /// multiple values, add one pair for each value.
    pub keys: Vec<(String, String)>,
}

#[derive(Debug)]
pub struct Explanation {
    /// The permission that was denied. If the request was allowed, this is the action's main
    /// permission.
    pub permission: String,
    pub resource: String,
    pub decision: PolicyDecision,
    /// The error message that the client would receive.
    pub denial: Option<String>,
    /// Condition keys that a policy referred to, but that had no value.
    pub missing_keys: Vec<String>,
    /// Condition keys that were supplied for the simulation, but that no policy referred to.
    pub unused_keys: Vec<String>,
}

impl Pipeline {
    /// Decodes, loads and authorizes an operation as if authentication were enabled, but does not
    /// execute it.
    pub async fn explain<O: Operation>(
        &self,
        backend: &dyn Backend,
        mut operation: O,
        simulation: Simulation,
    ) -> Result<Explanation, O::Error> {
        let (head, ()) = http::Request::new(()).into_parts();
        let request = Request {
            id: "",
            head: &head,
            body: &Bytes::new(),
            origin: &Origin::direct(Ipv4Addr::UNSPECIFIED.into()),
            connection: None,
            needs_known_host: false,
        };
        let mut requester = Requester::unchecked(backend);
        requester.state = AccessState::Closed;
        requester.revision = backend.access().await.map_err(AccessError::from)?.revision;
        if simulation.principal.identity != Identity::Anonymous {
            let (account, principal) = (simulation.account.clone(), simulation.principal);
            let credential =
                Credential::new(String::new(), String::new(), account, principal, None);
            requester.credential = Some(Arc::new(credential));
        }
        let mut call = Call::unaudited(self, backend, request, requester);
        (call.caller.account, call.caller.region) = (simulation.account, simulation.region);

        let input = operation.decode()?;
        let target = Box::pin(operation.load(&call, &input)).await?;
        let access = operation.describe(&call, &input, &target)?;
        let Permission::Policy(permission) = operation.action().permission else {
            return Err(AccessError::Internal.into());
        };
        let evaluator = Evaluator {
            request: None,
            ..Evaluator::for_request(request, &call.requester)
        };
        let overrides = KeyOverrides::new(&simulation.keys);
        let decision = evaluator.evaluate(permission, &access, Some(&overrides))?;
        let (permission, decision, denial) = match decision {
            AuthorizationOutcome::Allowed(decision) => (permission.to_owned(), decision, None),
            AuthorizationOutcome::Denied(denial) => {
                (denial.permission, denial.decision, Some(denial.message))
            }
        };
        let read = overrides.read.into_inner();
        let set = BTreeSet::from_iter(simulation.keys.into_iter().map(|(name, _)| name));
        let unused_keys = set.into_iter().filter(|name| !read.contains_key(name));
        Ok(Explanation {
            permission,
            resource: access.resource.arn,
            decision,
            denial,
            unused_keys: unused_keys.collect(),
            missing_keys: read.into_iter().filter(|it| !it.1).map(|it| it.0).collect(),
        })
    }
}

impl Call<'_> {
    /// Like [`Call::allows`], but for a request that has not been made yet. Also returns `true` if
    /// a condition depends on that request's parameters, or on tags that `access` cannot load.
    pub fn may_allow(
        &self,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<bool, AccessError> {
        let is_unknown = |key: &String| {
            (PARAMETER_KEYS.iter()).any(|prefix| key.starts_with(prefix))
                || (key.starts_with("aws:resourcetag/") && access.resource.tags.is_none())
        };
        let keys = KeyOverrides::new(&[]);
        let evaluator = Evaluator::for_request(self.request, &self.requester);
        let outcome = evaluator.evaluate(permission, access, Some(&keys))?;
        Ok(outcome.denial().is_none() || keys.read.into_inner().keys().any(is_unknown))
    }
}

/// The condition keys that a simulation overrides.
pub(crate) struct KeyOverrides {
    keys: ConditionKeys,
    /// The names of the keys that conditions referred to, and whether each key had a value.
    read: RefCell<BTreeMap<String, bool>>,
}

impl KeyOverrides {
    fn new(pairs: &[(String, String)]) -> KeyOverrides {
        let mut grouped = BTreeMap::<&str, Vec<&str>>::new();
        for (name, value) in pairs {
            grouped.entry(name).or_default().push(value);
        }
        let mut keys = ConditionKeys::default();
        for (name, values) in grouped {
            match values[..] {
                [value] if name != "aws:tagkeys" => keys.add(name, value),
                _ => keys.add_set(name, values),
            }
        }
        let read = RefCell::default();
        KeyOverrides { keys, read }
    }

    /// Returns the simulated value of a condition key, or `actual` if the simulation does not
    /// override the key. Also records that a policy read the key.
    fn read<'a>(&'a self, name: String, actual: Option<KeyValue<'a>>) -> Option<KeyValue<'a>> {
        let value = self.keys.value(&name).or(actual);
        self.read.borrow_mut().insert(name, value.is_some());
        value
    }

    pub(crate) fn over<'a>(&'a self, context: &'a dyn Keys) -> Overridden<'a> {
        Overridden(self, context)
    }
}

pub(crate) struct Overridden<'a>(&'a KeyOverrides, &'a dyn Keys);

impl Keys for Overridden<'_> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        self.0.read(name.to_owned(), self.1.value(name))
    }

    fn session_value<'a>(
        &'a self,
        name: std::fmt::Arguments<'_>,
        own: Option<KeyValue<'a>>,
    ) -> Option<KeyValue<'a>> {
        self.0.read(name.to_string(), own)
    }
}
