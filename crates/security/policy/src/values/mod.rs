//! The value types that condition operators compare.

mod address;
mod arn;
mod case_folding;
mod date;
mod number;

pub(crate) use self::address::{Network, parse_address};
pub(crate) use self::arn::{ARN_PARTS, Arn};
pub(crate) use self::case_folding::{equal_ignoring_case, folding_steps};
pub(crate) use self::date::Date;
pub(crate) use self::number::parse_number;
