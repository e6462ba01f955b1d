use crate::bench;
use crate::fake::{Fake, Faults};

const PIPELINE: &str = "pipeline --batch 10 --messages 400 --connections 4 --idle-timeout 1s";
const FIFO: &str = "fifo --groups 2 --batch 10 --messages 400 --connections 4 --idle-timeout 1s";

#[test]
fn lost_messages_are_caught() {
    for line in [PIPELINE, FIFO] {
        let lose = 100;
        let fake = Fake::start(Faults {
            lose,
            ..Faults::default()
        });
        let report = bench(&fake, line);
        assert_eq!((report.lost, report.violations), (Some(4), 4), "{report:?}");
        assert!(!report.passed());
    }
}

#[test]
fn redeliveries_after_a_delete_are_caught() {
    for line in [PIPELINE, FIFO] {
        let redeliver_deleted = 100;
        let fake = Fake::start(Faults {
            redeliver_deleted,
            ..Faults::default()
        });
        // We can't expect an exact count, because the last duplicates may arrive after the run has
        // ended. At least one will arrive in time.
        let report = bench(&fake, line);
        assert!((1..=4).contains(&report.duplicates), "{report:?}");
        assert_eq!((report.lost, report.passed()), (Some(0), false));
    }
}

#[test]
fn concurrent_duplicates_are_caught() {
    let duplicate = 50;
    let fake = Fake::start(Faults {
        duplicate,
        ..Faults::default()
    });
    let report = bench(&fake, PIPELINE);
    assert!(report.duplicates >= 1, "{report:?}");
    assert_eq!((report.redelivered, report.passed()), (0, false));
}

#[test]
fn messages_out_of_order_are_caught_in_fifo_queues_only() {
    let reorder = 1;
    let fake = Fake::start(Faults {
        reorder,
        ..Faults::default()
    });
    let report = bench(&fake, FIFO);
    assert!(report.disordered >= 1 && !report.passed(), "{report:?}");
    let report = bench(&fake, PIPELINE);
    assert!(report.disordered == 0 && report.passed(), "{report:?}");
}

#[test]
fn changed_bodies_are_caught() {
    let damage = 100;
    let fake = Fake::start(Faults {
        damage,
        ..Faults::default()
    });
    let report = bench(&fake, PIPELINE);
    assert_eq!((report.damaged, report.lost), (4, Some(0)), "{report:?}");
    assert!(!report.passed());
}
