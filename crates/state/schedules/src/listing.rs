//! Lists and counts schedules by their summaries, in the order of their groups and names.

use squorum_proto::schedule::Summary;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, Region};

use crate::{Entry, GroupArn, ScheduleArn, ScheduleError, ScheduleStore, groups};

/// Maximum number of entries that one read returns.
const ENTRIES_MAX: usize = 1_000;
/// Maximum number of reads for one page.
const PAGE_READS_MAX: usize = 64;
/// Maximum number of entries that are examined for a count.
const COUNTED_MAX: usize = 100_000;

/// Selects schedules of an account in a region.
#[derive(Clone, Copy)]
#[expect(missing_debug_implementations, reason = "the filter is a closure")]
pub struct Query<'a> {
    pub region: &'a Region,
    pub account: &'a AccountId,
    /// The name of a group, or `None` for all groups.
    pub group: Option<&'a str>,
    pub prefix: &'a str,
    /// Decides by its name and its summary whether a schedule is selected.
    pub filter: &'a (dyn Fn(&str, &Summary) -> bool + Sync),
    /// The position after which the selection starts, or empty to start at the beginning.
    pub after: &'a str,
}

/// The work for a page is limited, so it may be short or empty although more pages follow.
#[derive(Clone, Debug, Default)]
pub struct Page {
    pub schedules: Vec<(ScheduleArn, Summary)>,
    /// The position at which the list continues, in the form `GROUP/NAME`.
    pub next: Option<String>,
}

pub async fn list(
    store: &dyn ScheduleStore,
    query: Query<'_>,
    count_max: usize,
) -> Result<Page, ScheduleError> {
    let mut schedules = Vec::new();
    let add = |group: &GroupArn, name: &str, summary| {
        let has_capacity = schedules.len() < count_max;
        if has_capacity {
            schedules.extend(group.schedule(name).map(|arn| (arn, summary)));
        }
        has_capacity
    };
    let may_read = |reads, _| reads < PAGE_READS_MAX;
    let next = scan(store, query, count_max + 1, may_read, add).await?;
    Ok(Page { schedules, next })
}

/// Returns the number of selected schedules, and whether all of them could be counted.
pub async fn count(
    store: &dyn ScheduleStore,
    query: Query<'_>,
) -> Result<(usize, bool), ScheduleError> {
    let mut count = 0;
    let add = |_: &GroupArn, _: &str, _| {
        count += 1;
        true
    };
    let may_read = |_, entries| entries < COUNTED_MAX;
    let next = scan(store, query, ENTRIES_MAX, may_read, add).await?;
    Ok((count, next.is_none()))
}

/// Offers each selected schedule to `accept`, and returns the position at which the scan stopped.
/// It stops if `accept` declines, or if `may_read` does, given the reads and the entries so far.
async fn scan(
    store: &dyn ScheduleStore,
    query: Query<'_>,
    first_read_count: usize,
    may_read: fn(usize, usize) -> bool,
    mut accept: impl FnMut(&GroupArn, &str, Summary) -> bool,
) -> Result<Option<String>, ScheduleError> {
    let (after_group, after_name) = query.after.split_once('/').unwrap_or_default();
    let all = groups::list(store, query.region, query.account)?.into_iter();
    let all = all.filter_map(|group| Some((GroupArn::parse(&group.arn)?, group)));
    let selected = all.filter(|(arn, _)| query.group.is_none_or(|name| name == arn.name()));
    let selected = Vec::from_iter(selected);
    if let (Some(name), []) = (query.group, selected.as_slice()) {
        return Err(ScheduleError::NoGroup(name.to_owned()));
    }
    let (mut reads, mut examined) = (0, 0);
    for (arn, group) in selected.iter().filter(|(it, _)| it.name() >= after_group) {
        let Some(queue) = groups::find_queue(store, group).await? else {
            continue;
        };
        let position = |name: &str| Some(format!("{}/{name}", arn.name()));
        let is_resumed = arn.name() == after_group;
        let mut after = if is_resumed { after_name } else { "" }.to_owned();
        loop {
            let count = ENTRIES_MAX.min(first_read_count + examined);
            let entries = match may_read(reads, examined) {
                true => store.list_entries(&queue, query.prefix, &after, count),
                false => return Ok(position(&after)),
            };
            let entries = match entries.await {
                Err(ServiceError::QueueDoesNotExist) => Vec::new(),
                entries => entries?,
            };
            let is_last = entries.len() < count;
            (reads, examined) = (reads + 1, examined + entries.len());
            for Entry { name, summary, .. } in entries {
                let is_selected = !summary.is_tombstone && (query.filter)(&name, &summary);
                if is_selected && !accept(arn, &name, summary) {
                    return Ok(position(&after));
                }
                after = name;
            }
            if is_last {
                break;
            }
        }
    }
    Ok(None)
}
