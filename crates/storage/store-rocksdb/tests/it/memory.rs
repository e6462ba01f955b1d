use squorum_store::{Store, View, WriteBatch};
use squorum_store_rocksdb::{Options, RocksStore};
use squorum_types::Random;

const MIB: usize = 1 << 20;

/// The memtables and the block cache, including indexes and filters, must stay within their budget
/// regardless of the amount of data.
#[test]
fn memory_stays_within_the_budget() {
    let directory = tempfile::tempdir().unwrap();
    let options = Options {
        memtable_bytes: 8 * MIB,
        block_cache_bytes: 4 * MIB,
        ..Options::default()
    };
    let store = RocksStore::open(directory.path(), &options).unwrap();
    let mut random = Random::new(crate::seed());
    let mut peak = 0;
    let batches = crate::size(1_000, 20_000) as u64;
    for batch_number in 0..batches {
        let mut batch = WriteBatch::new();
        for row in 0..100_u64 {
            let mut value = vec![0; 1_024];
            let (words, _) = value.as_chunks_mut();
            words.fill_with(|| random.next_u64().to_le_bytes());
            batch.put((batch_number * 100 + row).to_be_bytes().to_vec(), value);
        }
        store.commit(batch).unwrap();
        for _ in 0..10 {
            let key = random.below((batch_number + 1) * 100).to_be_bytes();
            assert_eq!(store.get(&key).unwrap().unwrap().len(), 1_024);
        }
        peak = peak.max(store.memory_bytes() as usize);
    }
    let budget = options.memtable_bytes + options.block_cache_bytes;
    println!(
        "at most {peak} of {budget} bytes for {} MiB of rows",
        batches / 10
    );
    // Allow some slack, because a memtable is only switched after it is full, and table readers and
    // pinned blocks use extra memory.
    assert!(peak <= budget + 3 * MIB, "{peak} of {budget} bytes");
}
