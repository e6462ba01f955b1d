//! The `squorum serve` command, which starts a node and its HTTP servers and shuts them down on a
//! signal.
//!
//! The process has two Tokio runtimes so that client load cannot delay Raft heartbeats. The `raft`
//! runtime runs the Raft groups and their background workers, and the `http` runtime handles client
//! connections.

use std::num::NonZero;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures::FutureExt;
use futures::future::select;
use squorum_admin::{AdminPort, AdminState, AuthenticationSettings, OwnerToken, Running};
use squorum_aws::Server;
use squorum_host::NodeParts;
use squorum_http::{Ingress, Listener};
use squorum_log::Log;
use squorum_management::ManagedNode;
use squorum_node::{CheckpointOptions, FileSystemDisk, NodeOptions, SystemEntropy};
use squorum_peer::Dialer;
use squorum_pipeline::{AuthenticationRequired, Options, Pipeline};
use squorum_store::StateStore;
use squorum_types::{Entropy, NodeId};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::banner::Banner;
use crate::clock::SystemClock;
use crate::configuration::{Configuration, Switch};
use crate::corruption::CorruptionMonitor;
use crate::data_directory::DataDirectory;
use crate::declared::Declared;
use crate::failure::{self, REQUEST_THREADS, fatal};
use crate::links::Links;
use crate::open_files::OpenFiles;
use crate::root_keys::RootKeys;
use crate::shutdown::{
    report_exit, report_failed_start, stopped, transfer_leadership_on_stop, watch_signals,
};
use crate::{audit, file_system, master_keys, output, push, sandbox, storage, tls};

/// Maximum time to wait for a runtime to shut down. Tasks that are still running are cancelled.
const DROP_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum time to wait for the audit log to be flushed at shutdown.
const AUDIT_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum time to wait for the state store to flush and close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs a node until it shuts down.
///
/// `dialer` connects to other nodes unless this node has a cluster certificate.
/// `unknown_variables` lists the unrecognized `SQUORUM_*` environment variables to warn about.
pub(crate) fn run(
    mut configuration: Configuration,
    dialer: Arc<dyn Dialer>,
    unknown_variables: &[String],
) -> anyhow::Result<()> {
    output::start(configuration.log_format).context("cannot set up logging")?;
    failure::abort_on_panic();
    if !unknown_variables.is_empty() {
        let names = unknown_variables.join(", ");
        tracing::warn!(
            names,
            "ignoring unknown environment variables; run `squorum serve --help` to list \
             the supported variables"
        );
    }
    if configuration.data_dir.starts_with("~") {
        tracing::warn!(
            data_dir = %configuration.data_dir.display(),
            "using a directory named ~ instead of the home directory, because it already holds a \
             node; stop the node and move the directory, or set data-dir to its complete path"
        );
    }
    configuration.check_new_node()?;
    sandbox::check_writable(&configuration)?;
    configuration.open_files = OpenFiles::allocate(
        configuration.log_retention_bytes,
        configuration.checkpoint_bytes,
        &configuration.push,
    )?;
    let raft = runtime("raft")?;
    let http = runtime(REQUEST_THREADS)?;
    let result = http.block_on(serve(&configuration, dialer, &raft));
    // Always shut down both runtimes and wait for the state store, even after an error. The process
    // would abort if it exited while the store was still in use.
    http.shutdown_timeout(DROP_TIMEOUT);
    raft.shutdown_timeout(DROP_TIMEOUT);
    if !squorum_store_rocksdb::wait_until_closed(CLOSE_TIMEOUT) {
        tracing::warn!("timed out waiting for the state store to close");
    }
    result
}

/// Builds a runtime that uses half of the cores.
///
/// The process has two runtimes, so together they have about one thread per core. More threads
/// would not get any more work done, and would cause more wakeups.
fn runtime(name: &'static str) -> anyhow::Result<Runtime> {
    let runtime = Builder::new_multi_thread()
        .worker_threads(cores().div_ceil(2))
        .thread_name(name)
        .enable_all()
        .build();
    runtime.with_context(|| format!("cannot start the {name} runtime"))
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}

async fn serve(
    configuration: &Configuration,
    dialer: Arc<dyn Dialer>,
    raft: &Runtime,
) -> anyhow::Result<()> {
    let declared = Declared::open(configuration)?;
    let root_keys = RootKeys::at_startup(configuration.root_credentials_file.as_deref()).await?;
    let (options, authentication) = access_settings(configuration, root_keys.as_ref())?;
    let stop = watch_signals()?;
    let (running_sender, running_receiver) = watch::channel(None);
    let (progress, progress_receiver) = watch::channel(None);
    // Start the admin port first, so that liveness checks pass during a slow startup.
    let certificate = tls::open(configuration)?;
    let ingress = |ingress| tls::configure(ingress, configuration, certificate.as_ref());
    let admin = Listener::from(configuration.admin_listen);
    let admin = bind_admin(ingress(admin.into())?, configuration).await?;
    let (admin_stop_sender, admin_stop) = watch::channel(false);
    let owner = OwnerToken::default();
    let state = AdminState {
        running: running_receiver,
        progress: progress_receiver,
        version: env!("CARGO_PKG_VERSION"),
        node_name: configuration.name.as_str().into(),
        has_console: configuration.console == Switch::On,
        lost_lines: output::lost,
        owner: owner.clone(),
        authentication: Arc::new(authentication),
        port: admin.handle(),
        certificate: certificate.clone(),
        declared: declared.subscribe(),
        subscriptions: Arc::default(),
    };
    let banner = Banner::new(admin.local_address(), configuration);
    let startup = tokio::spawn(announce(banner, declared, state.clone()));
    let admin = tokio::spawn(admin.serve(state.clone(), stopped(admin_stop).boxed()));

    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let directory = open_data_directory(configuration)?;
    let start = start(configuration.clone(), dialer, root_keys, owner, progress);
    let start = raft.spawn(start);
    let (node, log, store) = match unless_stopped(start, stop.clone()).await? {
        Some(Ok(started)) => started,
        Some(Err(error)) => return report_failed_start(error, directory.path()),
        None => return Ok(()),
    };

    let pipeline = open_pipeline(configuration, options, &node, directory.node_id(&*entropy)?)?;
    let audit = pipeline.audit().clone();
    let ingress = ingress(configuration.ingress.clone())?;
    let sqs_port = bind_sqs(ingress, configuration, &node, pipeline, entropy, state);
    let (server, running) = sqs_port.await?;
    let data_directory = directory.path().to_owned();
    if let Some(lost) = directory.replaced()? {
        raft.spawn(storage::delete_quarantined(node.clone(), lost, directory));
    }
    let runner = push::runner(node.gateway(), &running.pipeline, &server, configuration);
    running_sender.send_replace(Some(running));

    let (shutdown_requested, expulsion) =
        transfer_leadership_on_stop(node.clone(), stop, configuration.stop_wait, raft);
    let shutdown_requested = shutdown_requested.shared();
    // The admin port serves meanwhile, because an operator may have to remove a lost member first.
    select(pin!(node.wait_for_shards()), shutdown_requested.clone()).await;
    let runner = tokio::spawn(runner.run(shutdown_requested.clone().boxed()));
    server.run(shutdown_requested).await;
    runner.await?;
    startup.abort();
    raft.spawn(async move { node.shutdown().await }).await?;
    admin_stop_sender.send_replace(true);
    admin.await?;
    let flush = move || audit.flush(AUDIT_TIMEOUT);
    raft.spawn_blocking(flush).await?;
    // Drop the last handles to the log and the store on a blocking thread, because dropping them
    // flushes their data.
    running_sender.send_replace(None);
    raft.spawn_blocking(move || drop((log, store))).await?;
    report_exit(expulsion.await.ok().flatten(), &data_directory)
}

/// Waits for the node to start. Returns `None` if a signal has canceled the start.
async fn unless_stopped<T>(
    mut start: JoinHandle<T>,
    stop: watch::Receiver<bool>,
) -> anyhow::Result<Option<T>> {
    tokio::select! {
        started = &mut start => Ok(Some(started?)),
        () = stopped(stop) => {
            start.abort();
            tracing::info!("stopped before the node had finished starting");
            Ok(None)
        }
    }
}

/// Returns the settings with which the pipeline and the admin port decide whom to serve.
fn access_settings(
    configuration: &Configuration,
    root_keys: Option<&anyhow::Result<RootKeys>>,
) -> anyhow::Result<(Options, AuthenticationSettings)> {
    let mut options = configuration.pipeline_options()?;
    if let Some(Err(_)) = root_keys {
        options.authentication_required = Some(AuthenticationRequired::UnreadableRootCredentials);
    }
    let settings = AuthenticationSettings {
        required: options.authentication_required,
        allowed_hosts: options.allowed_hosts.clone(),
        root_keys: Vec::from_iter(
            root_keys
                .into_iter()
                .flatten()
                .flat_map(RootKeys::access_keys),
        ),
    };
    Ok((options, settings))
}

fn open_pipeline(
    configuration: &Configuration,
    options: Options,
    node: &ManagedNode,
    node_id: NodeId,
) -> anyhow::Result<Arc<Pipeline>> {
    let audit = audit::open(configuration, node_id)?;
    let pipeline = Pipeline::new(Arc::clone(&node.denials), audit);
    Ok(Arc::new(pipeline.with_options(options)))
}

async fn bind_sqs(
    ingress: Ingress,
    configuration: &Configuration,
    node: &Arc<ManagedNode>,
    pipeline: Arc<Pipeline>,
    entropy: Arc<dyn Entropy>,
    state: AdminState,
) -> anyhow::Result<(Server, Running)> {
    let (limits, url) = (configuration.sqs_port_limits(), &configuration.public_url);
    let (gateway, shared) = (Arc::clone(node.gateway()), Arc::clone(&pipeline));
    let server = Server::bind(ingress, limits, url.clone(), gateway, shared, entropy).await;
    let (server, admin_port) = (
        server.context("--listen")?,
        state.port.local_address().port(),
    );
    let running = Running::new(Arc::clone(node), &server, pipeline, admin_port, url.clone());
    let (is_ready, identity) = (move || is_ready(state.clone()), running.identity.clone());
    Ok((server.with_health_check(is_ready, identity), running))
}

async fn is_ready(state: AdminState) -> bool {
    state.settled_health().await.ready
}

async fn bind_admin(ingress: Ingress, configuration: &Configuration) -> anyhow::Result<AdminPort> {
    let admin = AdminPort::bind(ingress, configuration.open_files.admin_connections).await;
    admin.context("--admin-listen")
}

/// Creates the declared resources, prints the banner, and then keeps watching the resources.
async fn announce(banner: Banner, declared: Declared, state: AdminState) {
    let resources = Box::pin(declared.run(state.clone(), banner.clone()));
    tokio::join!(resources, banner.when_ready(state));
}

fn open_data_directory(configuration: &Configuration) -> anyhow::Result<DataDirectory> {
    let directory = DataDirectory::open(&configuration.data_dir)?;
    crate::directory_mode::restrict_contents(directory.path())?;
    file_system::warn_if_unsupported(directory.path());
    Ok(directory)
}

/// Opens the node's storage and starts the node on the current runtime.
async fn start(
    configuration: Configuration,
    dialer: Arc<dyn Dialer>,
    root_keys: Option<anyhow::Result<RootKeys>>,
    owner: OwnerToken,
    progress: watch::Sender<Option<String>>,
) -> anyhow::Result<(Arc<ManagedNode>, Log, StateStore)> {
    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let links = Links::open(&configuration, dialer)?;
    let opened = storage::open(&configuration, &entropy, &links.dialer, &progress).await?;
    let (log, store) = (opened.log.clone(), opened.store.clone());
    owner.set(DataDirectory::existing(&configuration.data_dir)?.new_owner_token(&*entropy)?);
    links.enforce_tls_requirement(&store)?;
    let corruption = CorruptionMonitor::new(&opened.database, &configuration);
    tokio::spawn(corruption.clone().run());
    tokio::spawn(storage::restart_after_quota(opened.database.clone()));
    let fatal_monitor = corruption.clone();
    let incoming = links.incoming(&configuration)?;
    let defaults = NodeOptions::new(opened.node, opened.scratch);
    let checkpoint = CheckpointOptions {
        log_bytes: configuration.checkpoint_bytes,
        log_bytes_kept: configuration.log_retention_bytes,
        ..defaults.checkpoint
    };
    let clock = Arc::new(SystemClock::new());
    let keys = RootKeys::needed(root_keys, &store)?;
    let options = NodeOptions {
        master_keys: master_keys::open(&configuration)?,
        kms: master_keys::kms_options(&configuration)?,
        peer_tls: links.encryption,
        push: Arc::new(configuration.push_settings()),
        data_directory: Some(configuration.data_dir.clone()),
        bootstrap_keys: keys.as_ref().map(|it| it.for_bootstrap(&*entropy, &*clock)),
        name: configuration.name,
        seeds: configuration.seeds,
        advertise: configuration.advertise,
        peer_connections_max: configuration.open_files.peer_connections,
        replaces: opened.replaces,
        incarnation: opened.start,
        lacks_bodies: opened.database.lacks_bodies(),
        shard_count: configuration.shards,
        replication_factor: configuration.replication_factor,
        time_limits: configuration.time_limits,
        rebalance: configuration.rebalance,
        zone: configuration.zone,
        cores: u16::try_from(cores()).unwrap_or(u16::MAX),
        quotas: configuration.limits.quotas,
        checkpoint,
        snapshot_bytes_per_second_max: configuration.snapshot_bytes_per_second_max,
        immediate_recreate_and_purge: configuration.immediate_recreate_and_purge,
        ..defaults
    };
    let parts = NodeParts {
        store: store.clone(),
        log: opened.log,
        clock,
        entropy,
        dialer: links.dialer,
        incoming,
        disk: Arc::new(FileSystemDisk {
            path: configuration.data_dir,
        }),
        on_fatal: Arc::new(move |reason| {
            fatal_monitor.write_marker();
            fatal(&reason)
        }),
    };
    let node = ManagedNode::start(options, parts, progress).await;
    let node = node.inspect_err(|_| corruption.write_marker())?;
    tokio::spawn(corruption.restart_for_rebuild(Arc::clone(&node)));
    Ok((node, log, store))
}
