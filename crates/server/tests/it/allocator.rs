use std::process::Command;

/// The memory budget depends on these jemalloc settings, so every build must include them.
#[test]
fn the_binary_carries_its_jemalloc_settings() {
    let output = Command::new(env!("CARGO_BIN_EXE_squorum"))
        .arg("--version")
        .env("MALLOC_CONF", "stats_print:true")
        .output()
        .unwrap();
    let statistics = String::from_utf8(output.stderr).unwrap();
    for setting in [
        "opt.background_thread: true",
        "opt.narenas: 2\n",
        "opt.dirty_decay_ms: 500 ",
        "opt.muzzy_decay_ms: 0 ",
    ] {
        assert!(statistics.contains(setting), "{setting}: {statistics}");
    }
}
