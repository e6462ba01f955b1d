use crate::tag::Tag;

/// Generates the message tags for one producer.
///
/// Message numbers and groups are assigned to the producers round-robin: with `n` producers,
/// producer `i` uses `i`, `i + n`, `i + 2n` and so on. Each group therefore has a single producer,
/// and its messages are sent in numerical order.
#[derive(Debug)]
pub(crate) struct TagGenerator {
    run: u32,
    index: u64,
    producers: u64,
    groups: u64,
    sent: u64,
    limit: u64,
}

impl TagGenerator {
    /// Creates the tag generator for the producer `index`.
    ///
    /// `groups` and `messages` are totals across all producers. `groups` is 0 for a standard queue,
    /// and `messages` is `None` for a timed run.
    pub(crate) fn new(
        run: u32,
        index: u64,
        producers: u64,
        groups: u64,
        messages: Option<u64>,
    ) -> TagGenerator {
        let share = |total: u64| total.saturating_sub(index).div_ceil(producers);
        TagGenerator {
            run,
            index,
            producers,
            groups: share(groups),
            sent: 0,
            limit: messages.map_or(u64::MAX, share),
        }
    }

    /// Replaces the contents of `tags` with up to `batch` new tags. `tags` is left empty once all
    /// messages have been sent.
    pub(crate) fn next(&mut self, batch: u64, tags: &mut Vec<Tag>) {
        tags.clear();
        while (tags.len() as u64) < batch && self.sent < self.limit {
            let group = match self.groups {
                0 => 0,
                groups => self.sent % groups * self.producers + self.index,
            };
            tags.push(Tag {
                run: self.run,
                group,
                number: self.sent * self.producers + self.index,
                due_us: 0,
            });
            self.sent += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn producers_share_numbers_and_groups_without_overlap() {
        let (mut numbers, mut groups) = (Vec::new(), Vec::new());
        for index in 0..3 {
            let mut generator = TagGenerator::new(1, index, 3, 7, Some(100));
            let mut tags = Vec::new();
            loop {
                generator.next(10, &mut tags);
                if tags.is_empty() {
                    break;
                }
                numbers.extend(tags.iter().map(|tag| tag.number));
                groups.extend(tags.iter().map(|tag| (tag.group, index)));
            }
        }
        numbers.sort_unstable();
        assert_eq!(numbers, (0..100).collect::<Vec<_>>());
        groups.sort_unstable();
        groups.dedup();
        assert_eq!(
            groups,
            (0..7).map(|group| (group, group % 3)).collect::<Vec<_>>()
        );
    }
}
