//! Compiles the `.proto` files in `/proto`. The build does not require `protoc`.

use std::error::Error;
use std::path::Path;

/// The files that define persisted and replicated formats.
const FORMATS: [&str; 7] = [
    "squorum/backup.proto",
    "squorum/queue.proto",
    "squorum/meta.proto",
    "squorum/identity.proto",
    "squorum/topic.proto",
    "squorum/push.proto",
    "squorum/schedule.proto",
];
/// Messages that contain secrets. They do not derive `Debug`, so that a secret cannot be logged by
/// accident.
const SECRETS: [&str; 10] = [
    ".squorum.backup.Row",
    ".squorum.identity.AccessKey",
    ".squorum.identity.Access",
    ".squorum.identity.AccountKey",
    ".squorum.identity.ClusterKey",
    ".squorum.identity.SessionToken",
    ".squorum.meta.RecordPut",
    ".squorum.meta.RecordRow",
    ".squorum.push.EndpointSecret",
    ".squorum.topic.SigningKey",
];
/// The files that define the RPC services between nodes.
const SERVICES: [&str; 4] = [
    "squorum/raft.proto",
    "squorum/gateway.proto",
    "squorum/monitor.proto",
    "squorum/cluster.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(&std::env::var("CARGO_MANIFEST_DIR")?).join("../../proto");
    for file in FORMATS.iter().chain(&SERVICES) {
        println!("cargo::rerun-if-changed={}", root.join(file).display());
    }
    config().compile_fds(protox::compile(FORMATS, [&root])?)?;
    if std::env::var_os("CARGO_FEATURE_RPC").is_some() {
        let mut config = config();
        config.extern_path(".squorum.backup", "crate::backup");
        config.extern_path(".squorum.queue", "crate::queue");
        config.extern_path(".squorum.meta", "crate::meta");
        config.extern_path(".squorum.identity", "crate::identity");
        config.extern_path(".squorum.topic", "crate::topic");
        config.extern_path(".squorum.push", "crate::push");
        tonic_prost_build::configure()
            .codec_path("crate::SizedCodec")
            .compile_fds_with_config(protox::compile(SERVICES, [&root])?, config)?;
    }
    Ok(())
}

/// Returns the code generator's configuration. Byte fields use `Bytes` instead of `Vec<u8>`, so
/// that a decoded message shares its input buffer.
fn config() -> prost_build::Config {
    let mut config = prost_build::Config::new();
    config.bytes(["."]);
    config.btree_map([".squorum.topic", ".squorum.push", ".squorum.schedule"]);
    config.boxed(".squorum.queue.PartitionRow.credit");
    config.boxed(".squorum.queue.PartitionRow.ledger");
    config.boxed(".squorum.queue.Command.operation.replace_named");
    config.skip_debug(SECRETS);
    config
}
