//! Evaluates policies to decide whether a principal may access a resource. This code is used for
//! client requests, for deliveries from topics and mappings, and by `squorum policy explain`.

use squorum_policy::{
    Budget, Identity, Keys, PolicyDecision, PolicyType, Principal, evaluate_within,
};
use squorum_types::Timestamp;

use crate::condition_keys::RequestContext;
use crate::explain::KeyOverrides;
use crate::{AccessError, AccessRequest, Denial, Pipeline, Request, Requester, Requirement};

pub(crate) struct Evaluator<'a> {
    pub(crate) principal: &'a Principal,
    /// The HTTP request, or `None` if the access does not come from a network client.
    pub(crate) request: Option<Request<'a>>,
    pub(crate) now: Timestamp,
}

pub(crate) enum AuthorizationOutcome {
    /// The access is allowed. Contains the decision for the main permission.
    Allowed(PolicyDecision),
    Denied(Box<Denial>),
}

impl AuthorizationOutcome {
    pub(crate) fn denial(self) -> Option<Box<Denial>> {
        match self {
            AuthorizationOutcome::Allowed(_) => None,
            AuthorizationOutcome::Denied(denial) => Some(denial),
        }
    }
}

impl<'a> Evaluator<'a> {
    pub(crate) fn for_request(request: Request<'a>, requester: &'a Requester) -> Self {
        Evaluator {
            principal: requester.principal(),
            request: Some(request),
            now: requester.now,
        }
    }

    /// Checks the main permission and then any additional permissions, stopping at the first
    /// denial.
    pub(crate) fn evaluate(
        &self,
        permission: &str,
        access: &AccessRequest<'_>,
        overrides: Option<&KeyOverrides>,
    ) -> Result<AuthorizationOutcome, AccessError> {
        let context = RequestContext::new(access, self.request, self.now);
        let overridden = overrides.map(|overrides| overrides.over(&context));
        let keys: &dyn Keys = overridden.as_ref().map_or(&context, |keys| keys);
        let budget = Budget::default();
        let check = |permission, needed| self.check(permission, needed, access, keys, &budget);
        let decision = check(permission, access.requirement).and_then(|decision| {
            for (permission, requirement) in &access.additional {
                check(permission, *requirement)?;
            }
            Ok(decision)
        });
        context.check_tags()?;
        Ok(decision.map_or_else(AuthorizationOutcome::Denied, AuthorizationOutcome::Allowed))
    }

    fn check(
        &self,
        permission: &str,
        requirement: Requirement,
        access: &AccessRequest<'_>,
        keys: &dyn Keys,
        budget: &Budget,
    ) -> Result<PolicyDecision, Box<Denial>> {
        let policy = access.resource.policy.as_deref();
        let request = squorum_policy::Request {
            principal: self.principal,
            action: permission,
            resource: &access.resource.arn,
            resource_account: access.resource.account,
            resource_policy: policy.filter(|_| requirement != Requirement::NotDeniedByIdentity),
            keys,
        };
        let evaluate = |request: &squorum_policy::Request<'_>| {
            evaluate_within(request, budget).map_err(|error| Denial::over_budget(request, error))
        };
        let decision = match (evaluate(&request)?, requirement) {
            (denied @ PolicyDecision::Denied(_), _) => denied,
            (_, Requirement::NotDenied | Requirement::NotDeniedByIdentity) => {
                PolicyDecision::Allowed(None)
            }
            (PolicyDecision::Allowed(_), Requirement::AllowedAndSigned)
            | (_, Requirement::AllowedByIdentity)
                if self.principal.identity == Identity::Anonymous =>
            {
                let mut denial =
                    Denial::new(&request, PolicyDecision::NotAllowed(PolicyType::Identity));
                denial.message = format!(
                    "User: anonymous is not authorized to perform: {permission} on resource: {} \
                     because the request must be signed",
                    request.resource
                );
                return Err(Box::new(denial));
            }
            (_, Requirement::AllowedByIdentity) => evaluate(&squorum_policy::Request {
                resource_policy: None,
                ..request
            })?,
            (decision, _) => decision,
        };
        match decision {
            PolicyDecision::Allowed(_) => Ok(decision),
            _ => Err(Box::new(Denial::new(&request, decision))),
        }
    }
}

impl Pipeline {
    /// Checks whether work that has no network client may access a resource. `principal` is a service,
    /// or the user on whose behalf the work runs. Policies are enforced even if authentication is
    /// disabled.
    pub fn evaluate_background(
        &self,
        principal: &Principal,
        now: Timestamp,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<(), AccessError> {
        let evaluator = Evaluator {
            principal,
            request: None,
            now,
        };
        let denial = evaluator.evaluate(permission, access, None)?.denial();
        denial.map_or(Ok(()), |denial| Err(AccessError::Denied(denial)))
    }
}
