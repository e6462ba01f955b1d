/// A parsed condition operator, such as `ForAnyValue:StringNotLikeIfExists`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Operator {
    pub(super) quantifier: Quantifier,
    pub(super) comparison: Comparison,
    /// Whether the operator is negated. A negated operator is true if none of the policy values
    /// match.
    pub(super) is_negated: bool,
    /// Whether the operator has the `IfExists` suffix, which makes it true if the key is absent
    /// from the request.
    if_exists: bool,
}

/// The set operator, which determines how many of a key's values must match.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quantifier {
    /// The operator has no `ForAllValues` or `ForAnyValue` prefix, so it only matches keys that
    /// have a single value.
    One,
    All,
    Any,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Comparison {
    Text,
    TextIgnoringCase,
    /// String comparison with wildcards.
    Like,
    Arn,
    Number(Relation),
    Date(Relation),
    Bool,
    Address,
    Binary,
    /// The `Null` operator, which checks whether the key is absent from the request.
    Absence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Equal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

impl Relation {
    pub(super) fn holds<T: PartialOrd>(self, value: &T, expected: &T) -> bool {
        match self {
            Relation::Equal => value == expected,
            Relation::Less => value < expected,
            Relation::LessOrEqual => value <= expected,
            Relation::Greater => value > expected,
            Relation::GreaterOrEqual => value >= expected,
        }
    }
}

impl Operator {
    pub(super) fn parse(name: &str) -> Option<Operator> {
        let (quantifier, name) = match name.split_once(':') {
            Some(("ForAllValues", name)) => (Quantifier::All, name),
            Some(("ForAnyValue", name)) => (Quantifier::Any, name),
            Some(_) => return None,
            None => (Quantifier::One, name),
        };
        let (name, if_exists) = match name.strip_suffix("IfExists") {
            Some(name) => (name, true),
            None => (name, false),
        };
        let (comparison, is_negated) = comparison(name)?;
        let is_plain = quantifier == Quantifier::One && !if_exists;
        (is_plain || comparison != Comparison::Absence).then_some(Operator {
            quantifier,
            comparison,
            is_negated,
            if_exists,
        })
    }

    /// Returns the result of the operator when the key is absent from the request.
    ///
    /// Note that `ForAllValues` is true for an absent key, because there are no values that could
    /// fail to match. A policy that requires the key to be present should add a `Null` condition.
    pub(super) fn holds_without_key(self) -> bool {
        self.if_exists
            || match self.quantifier {
                Quantifier::One => self.is_negated,
                Quantifier::All => true,
                Quantifier::Any => false,
            }
    }
}

/// Parses an operator name after its prefix and suffix have been removed. Returns the comparison
/// and whether it is negated.
fn comparison(name: &str) -> Option<(Comparison, bool)> {
    let plain = match name {
        "StringEquals" => Comparison::Text,
        "StringEqualsIgnoreCase" => Comparison::TextIgnoringCase,
        "StringLike" => Comparison::Like,
        "ArnEquals" | "ArnLike" => Comparison::Arn,
        "Bool" => Comparison::Bool,
        "IpAddress" => Comparison::Address,
        "BinaryEquals" => Comparison::Binary,
        "Null" => Comparison::Absence,
        "StringNotEquals" => return Some((Comparison::Text, true)),
        "StringNotEqualsIgnoreCase" => return Some((Comparison::TextIgnoringCase, true)),
        "StringNotLike" => return Some((Comparison::Like, true)),
        "ArnNotEquals" | "ArnNotLike" => return Some((Comparison::Arn, true)),
        "NotIpAddress" => return Some((Comparison::Address, true)),
        _ => return ordered(name),
    };
    Some((plain, false))
}

/// Parses the name of a numeric or date operator. Both families have the same six comparisons.
fn ordered(name: &str) -> Option<(Comparison, bool)> {
    let (comparison, relation): (fn(Relation) -> Comparison, _) = match name.strip_prefix("Numeric")
    {
        Some(relation) => (Comparison::Number, relation),
        None => (Comparison::Date, name.strip_prefix("Date")?),
    };
    let (relation, is_negated) = match relation {
        "Equals" => (Relation::Equal, false),
        "NotEquals" => (Relation::Equal, true),
        "LessThan" => (Relation::Less, false),
        "LessThanEquals" => (Relation::LessOrEqual, false),
        "GreaterThan" => (Relation::Greater, false),
        "GreaterThanEquals" => (Relation::GreaterOrEqual, false),
        _ => return None,
    };
    Some((comparison(relation), is_negated))
}
