use super::{Effect, Policy, Statement, Who};

impl Policy {
    /// The statements that allow something to anybody, without a condition that says who: by their `Sid`, or by
    /// their number, from 1, if they have none.
    pub fn lets_strangers_in(&self) -> Vec<String> {
        self.names_of(|statement| allows_anybody(statement) && !says_who(statement))
    }

    /// The same for statements with such a condition, which a stranger may have chosen to fit himself.
    pub fn lets_strangers_in_on_condition(&self) -> Vec<String> {
        self.names_of(|statement| allows_anybody(statement) && says_who(statement))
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

fn allows_anybody(statement: &Statement) -> bool {
    let is_for_anybody = match &statement.who {
        Who::These(principals) => principals.has_everybody(),
        Who::AllBut(principals) => !principals.has_everybody(),
        Who::Holder | Who::EverybodyButRoot => false,
    };
    statement.effect == Effect::Allow && is_for_anybody
}

fn says_who(statement: &Statement) -> bool {
    let mut conditions = statement.conditions.iter();
    conditions.any(|condition| condition.keeps_strangers_out())
}
