//! Tests that fair queues behave as AWS documents: when one tenant floods a standard queue,
//! messages from other tenants are delivered first.
//!
//! These tests cover specific scenarios. The randomized tests check each rule against the reference
//! model.

mod dwell;

use crate::scenario::Scenario;

const FLOOD: u32 = 1;
const QUIET: u32 = 2;
const OTHER: u32 = 3;
const NO_TENANT: u32 = 0;

#[test]
fn no_tenant_is_noisy_before_the_first_receive() {
    let mut scenario = Scenario::standard();
    for tenant in [FLOOD, FLOOD, QUIET, NO_TENANT, FLOOD, OTHER] {
        scenario.send(tenant, 1);
    }
    let (tenants, _) = scenario.receive(10, 30_000);
    assert_eq!(tenants, [FLOOD, FLOOD, QUIET, NO_TENANT, FLOOD, OTHER]);
}

#[test]
fn a_tenant_with_many_messages_in_flight_is_noisy() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 100);
    scenario.send(QUIET, 3);
    // The clock does not advance in this test, so a tenant can only become noisy through its
    // message count. That happens once it has 30 messages in flight.
    for _ in 0..3 {
        assert_eq!(scenario.receive(10, 30_000).0, [FLOOD; 10]);
    }
    let (tenants, _) = scenario.receive(5, 30_000);
    assert_eq!(tenants, [QUIET, QUIET, QUIET, FLOOD, FLOOD]);
    // Messages without a tenant are never deprioritized.
    scenario.send(NO_TENANT, 1);
    assert_eq!(scenario.receive(1, 30_000).0, [NO_TENANT]);
}

#[test]
fn a_tenant_with_a_few_slow_messages_is_noisy() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 10);
    assert_eq!(scenario.receive(2, 600_000).0, [FLOOD, FLOOD]);
    scenario.send(QUIET, 2);
    scenario.now_ms += 29_999;
    assert_eq!(scenario.receive(1, 600_000).0, [FLOOD]);
    scenario.now_ms += 1;
    assert_eq!(scenario.receive(3, 600_000).0, [QUIET, QUIET, FLOOD]);
}

#[test]
fn the_first_ten_messages_of_a_backlog_are_discounted() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 20);
    assert_eq!(scenario.receive(10, 600_000).0, [FLOOD; 10]);
    scenario.send(QUIET, 1);
    scenario.now_ms += 1_000;
    // The flooding tenant has used all of the consumers' time. However, it is not considered noisy
    // yet, because a tenant's first ten messages don't count toward its share.
    assert_eq!(scenario.receive(1, 600_000).0, [FLOOD]);
    // The tenant has now had 11 messages in flight, but the first ten don't count. Its share is
    // therefore 1/11, which is below the threshold of 10%. The next receive raises the share to
    // 2/12, which makes the tenant noisy.
    assert_eq!(scenario.receive(1, 600_000).0, [FLOOD]);
    assert_eq!(scenario.receive(2, 600_000).0, [QUIET, FLOOD]);
}

#[test]
fn a_noisy_tenant_gets_spare_capacity_and_becomes_quiet_once_drained() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 17);
    let (_, mut held) = scenario.receive(10, 600_000);
    held.extend(scenario.receive(5, 600_000).1);
    scenario.send(QUIET, 1);
    scenario.now_ms += 50;
    // The noisy tenant's messages are still delivered when no other tenant has any waiting.
    let (tenants, more) = scenario.receive(10, 600_000);
    assert_eq!(tenants, [QUIET, FLOOD, FLOOD]);
    scenario.delete([held, more].concat());
    // Now that the tenant's backlog is gone, its earlier usage should be forgotten.
    scenario.send(FLOOD, 1);
    scenario.send(QUIET, 1);
    assert_eq!(scenario.receive(2, 600_000).0, [FLOOD, QUIET]);
}

#[test]
fn redelivered_noisy_messages_do_not_overtake_quiet_tenants() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 16);
    assert_eq!(scenario.receive(10, 1_000).0, [FLOOD; 10]);
    assert_eq!(scenario.receive(5, 1_000).0, [FLOOD; 5]);
    scenario.now_ms += 500;
    scenario.send(QUIET, 1);
    scenario.now_ms += 500;
    // The flooding tenant's messages are visible again and are the oldest in the queue. The quiet
    // tenant should still go first, because all of the consumers' time has gone to the flooding
    // tenant.
    assert_eq!(scenario.receive(3, 1_000).0, [QUIET, FLOOD, FLOOD]);
}

#[test]
fn the_noisy_tenant_with_the_fewest_messages_in_flight_goes_first() {
    let mut scenario = Scenario::standard();
    scenario.send(FLOOD, 20);
    scenario.send(OTHER, 30);
    for _ in 0..2 {
        assert_eq!(scenario.receive(10, 600_000).0, [FLOOD; 10]);
    }
    scenario.send(FLOOD, 10);
    scenario.now_ms += 50;
    // The second tenant is not considered noisy yet, because a tenant's first ten messages don't
    // count toward its share.
    for _ in 0..2 {
        assert_eq!(scenario.receive(7, 600_000).0, [OTHER; 7]);
    }
    scenario.now_ms += 300;
    // Both tenants are now noisy, so the one with fewer messages in flight goes first. That is the
    // second tenant, until it overtakes the flooding tenant.
    assert_eq!(
        scenario.receive(8, 600_000).0,
        [OTHER, OTHER, OTHER, OTHER, OTHER, OTHER, OTHER, FLOOD]
    );
}
