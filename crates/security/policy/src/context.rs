use crate::caller::Caller;
use crate::key::Key;
use crate::values::Arn;
use crate::{Budget, KeyValue, Keys};

/// The budget steps charged for looking up a condition key. Every lookup costs `LOOKUP_STEPS`, and
/// a multivalued key costs an additional `ELEMENT_STEPS` per value.
const LOOKUP_STEPS: usize = 128;
const ELEMENT_STEPS: usize = 8;

/// The request context that statements are evaluated against.
pub(crate) struct Context<'a> {
    pub(crate) caller: Caller<'a>,
    pub(crate) keys: &'a dyn Keys,
    /// The permission that the requested action requires.
    pub(crate) action: &'a str,
    /// The parsed resource ARN, or `None` if the request does not target a specific resource.
    pub(crate) resource: Option<Arn<'a>>,
    /// The account that owns the resource.
    pub(crate) resource_account: &'a str,
    pub(crate) budget: &'a Budget,
}

impl Context<'_> {
    pub(crate) fn value(&self, key: &Key) -> Option<KeyValue<'_>> {
        let steps = LOOKUP_STEPS + key.search_steps(self.caller);
        self.budget.spend(steps).then_some(())?;
        let value = key.value(self.caller, self.keys)?;
        let steps = match &value {
            KeyValue::One(text) => text.len() / 2,
            KeyValue::Set(values) => values.len() * ELEMENT_STEPS,
        };
        self.budget.spend(steps).then_some(value)
    }
}
