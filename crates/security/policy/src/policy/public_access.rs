use super::{AppliesTo, Policy, Statement};
use crate::condition::Effect;

impl Policy {
    /// Returns the statements that grant public access. A statement is public if it allows all
    /// principals and has no condition that restricts the caller.
    ///
    /// Each statement is identified by its `Sid`, or by its one-based position if it has no `Sid`.
    pub fn public_statements(&self) -> Vec<String> {
        self.names_of(|statement| allows_everyone(statement) && !has_caller_condition(statement))
    }

    /// Returns the statements that allow all principals but have a condition that restricts the
    /// caller. Such a statement is not necessarily safe. For example, an attacker who was able to
    /// edit the policy could have added a condition that matches their own requests.
    pub fn conditionally_public_statements(&self) -> Vec<String> {
        self.names_of(|statement| allows_everyone(statement) && has_caller_condition(statement))
    }

    fn names_of(&self, is_wanted: fn(&Statement) -> bool) -> Vec<String> {
        let statements = self.statements.iter().enumerate();
        let wanted = statements.filter(|(_, statement)| is_wanted(statement));
        let names = wanted.map(|(at, statement)| {
            let sid = statement.sid.clone().filter(|sid| !sid.is_empty());
            sid.unwrap_or_else(|| (at + 1).to_string())
        });
        names.collect()
    }
}

fn allows_everyone(statement: &Statement) -> bool {
    let is_for_everyone = match &statement.applies_to {
        AppliesTo::Only(principals) => principals.includes_everyone(),
        AppliesTo::AllExcept(principals) => !principals.includes_everyone(),
        AppliesTo::AttachedIdentity | AppliesTo::EveryoneExceptRoot => false,
    };
    statement.effect == Effect::Allow && is_for_everyone
}

fn has_caller_condition(statement: &Statement) -> bool {
    let mut conditions = statement.conditions.iter();
    conditions.any(|condition| condition.prevents_public_access())
}
