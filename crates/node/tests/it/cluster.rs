//! An in-process test cluster and a client for it.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use futures::StreamExt;
use futures::future::join_all;
use parking_lot::Mutex;
use squorum_consensus::testing::small_log;
use squorum_management::ManagedNode;
use squorum_node::{FileSystemDisk, NodeOptions, NodeParts};
use squorum_peer::{TcpDialer, accept};
use squorum_queue::Limits;
use squorum_store::Store;
use squorum_store::memory::MemoryStore;
use squorum_types::service::{
    Authorized, CreateQueue, MessageError, MessageState, Messages, PeekPosition, QueueInfo, Queues,
    ReceiveRequest, ReceivedMessage, SendEntry, SentMessage, ServiceError,
};
use squorum_types::{
    AccountId, AttributeChanges, Caller, Clock, Entropy, NodeId, QueueAttributes, QueueName,
    QueueTags, Region, Timestamp,
};
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpSocket};
use tokio::runtime::Runtime;
use tokio::sync::watch;

pub(crate) const NODES: usize = 3;
/// Timeout for every wait in these tests. It is much longer than any operation takes, so only a
/// failing test reaches it.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// The parts of a test node that survive a restart, namely its disk, state store and address.
struct Machine {
    id: NodeId,
    directory: TempDir,
    store: MemoryStore,
    address: SocketAddr,
    /// A socket that is bound to the node's address but never listens. It reserves the port while
    /// the node is down, and the node can still bind to the same port.
    _reserved: TcpSocket,
    seeds: Vec<String>,
    replaces: Option<NodeId>,
    starting: Option<Starting>,
    running: Option<(Runtime, Arc<ManagedNode>)>,
    is_killed: Arc<AtomicBool>,
}

impl Machine {
    fn new(id: NodeId) -> Machine {
        let reserved = TcpSocket::new_v4().unwrap();
        reserved.set_reuseaddr(true).unwrap();
        reserved.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        Machine {
            id,
            directory: tempfile::tempdir().unwrap(),
            store: MemoryStore::new(),
            address: reserved.local_addr().unwrap(),
            _reserved: reserved,
            seeds: Vec::new(),
            replaces: None,
            starting: None,
            running: None,
            is_killed: Arc::default(),
        }
    }
}

pub(crate) struct Cluster {
    machines: Vec<Machine>,
    next_id: u64,
    failures: Arc<Mutex<Vec<String>>>,
    skipped_ms: Arc<AtomicU64>,
    limits: Limits,
}

/// The system clock plus an offset that tests can increase to skip ahead.
struct TestClock {
    started: Instant,
    skipped_ms: Arc<AtomicU64>,
}

impl TestClock {
    fn skipped_ms(&self) -> u64 {
        self.skipped_ms.load(Ordering::SeqCst)
    }
}

impl Clock for TestClock {
    fn now(&self) -> Timestamp {
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        Timestamp(since_epoch.as_millis() as u64 + self.skipped_ms())
    }

    fn monotonic_ms(&self) -> u64 {
        self.started.elapsed().as_millis() as u64 + self.skipped_ms()
    }
}

struct Random;

impl Entropy for Random {
    fn fill(&self, bytes: &mut [u8]) {
        rand::Rng::fill_bytes(&mut rand::rng(), bytes);
    }
}

impl Cluster {
    /// Starts three nodes and waits until they have bootstrapped a cluster.
    pub(crate) fn start() -> Cluster {
        Cluster::start_with(Limits::default())
    }

    pub(crate) fn start_with(limits: Limits) -> Cluster {
        let mut cluster = Cluster::new(limits);
        cluster.restart_all();
        cluster.wait_ready();
        cluster
    }

    /// Starts all nodes. They must all be stopped.
    pub(crate) fn restart_all(&mut self) {
        let starts: Vec<_> = (0..NODES).map(|index| self.begin(index)).collect();
        for (index, start) in starts.into_iter().enumerate() {
            self.machines[index].running = Some(start.finish());
        }
    }

    fn new(limits: Limits) -> Cluster {
        let machines = (0..NODES).map(|index| Machine::new(NodeId(index as u64 + 1)));
        let mut machines: Vec<_> = machines.collect();
        let seeds: Vec<_> = machines.iter().map(|m| m.address.to_string()).collect();
        for machine in &mut machines {
            machine.seeds.clone_from(&seeds);
        }
        Cluster {
            machines,
            next_id: NODES as u64,
            failures: Arc::default(),
            skipped_ms: Arc::default(),
            limits,
        }
    }

    fn begin(&self, index: usize) -> Starting {
        let machine = &self.machines[index];
        let mut options = NodeOptions::new(machine.id, machine.directory.path().join("scratch"));
        options.seeds.clone_from(&machine.seeds);
        options.replaces = machine.replaces;
        options.advertise = machine.address.to_string();
        options.shard_count = 4;
        options.limits = self.limits.clone();
        let log = small_log(machine.directory.path().join("log"));
        let (store, address) = (machine.store.handle(), machine.address);
        let path = machine.directory.path().to_owned();
        let failures = Arc::clone(&self.failures);
        let is_killed = Arc::clone(&machine.is_killed);
        is_killed.store(false, Ordering::SeqCst);
        let clock = self.clock();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
            .unwrap();
        let node = runtime.spawn(async move {
            let listener = TcpListener::bind(address).await.unwrap();
            let parts = NodeParts {
                store,
                log,
                clock: Arc::new(clock),
                entropy: Arc::new(Random),
                dialer: Arc::new(TcpDialer),
                incoming: accept(listener).boxed(),
                disk: Arc::new(FileSystemDisk { path }),
                on_fatal: Arc::new(move |reason| {
                    if !is_killed.load(Ordering::SeqCst) {
                        failures.lock().push(reason);
                    }
                }),
            };
            let progress = watch::Sender::new(None);
            ManagedNode::start(options, parts, progress).await.unwrap()
        });
        Starting { runtime, node }
    }

    /// Starts a node with an empty disk at `index`, which may be a new slot or the slot of a
    /// stopped node. Returns the node's ID without waiting for it to be admitted.
    pub(crate) fn start_empty(&mut self, index: usize, replaces: Option<NodeId>) -> NodeId {
        if index == self.machines.len() {
            let mut machine = Machine::new(NodeId(0));
            machine.seeds.clone_from(&self.machines[0].seeds);
            self.machines.push(machine);
        }
        self.next_id += 1;
        let machine = &mut self.machines[index];
        assert!(machine.running.is_none());
        machine.id = NodeId(self.next_id);
        machine.directory = tempfile::tempdir().unwrap();
        machine.store = MemoryStore::new();
        machine.replaces = replaces;
        self.machines[index].starting = Some(self.begin(index));
        self.machines[index].id
    }

    /// Waits until a starting node has joined the cluster.
    pub(crate) fn finish(&mut self, index: usize) {
        let starting = self.machines[index].starting.take().unwrap();
        self.machines[index].running = Some(starting.finish());
    }

    pub(crate) fn id(&self, index: usize) -> NodeId {
        self.machines[index].id
    }

    pub(crate) fn node(&self, index: usize) -> Arc<ManagedNode> {
        let running = self.machines[index].running.as_ref();
        running.expect("the node should be running").1.clone()
    }

    /// Shuts a node down gracefully, immediately after `last` has run.
    pub(crate) fn stop_after(&mut self, index: usize, last: impl FnOnce()) {
        let (runtime, node) = self.machines[index].running.as_ref().unwrap();
        self.machines[index].is_killed.store(true, Ordering::SeqCst);
        runtime.block_on(async {
            node.transfer_leadership().await;
            last();
            node.shutdown().await;
        });
        self.kill(index);
    }

    /// Kills a node abruptly. Any state that it had not flushed is lost.
    pub(crate) fn kill(&mut self, index: usize) {
        let (runtime, node) = self.machines[index].running.take().unwrap();
        // Mark the node as killed first. Dropping the runtime stops its Raft groups abruptly, which
        // is reported as a fatal error, and we do not want that to fail the test.
        self.machines[index].is_killed.store(true, Ordering::SeqCst);
        runtime.shutdown_timeout(TIMEOUT);
        drop(node);
        let machine = &mut self.machines[index];
        machine.store = machine.store.clone().crash(index as u64);
    }

    pub(crate) fn restart(&mut self, index: usize) {
        let running = self.begin(index).finish();
        self.machines[index].running = Some(running);
    }

    pub(crate) fn wait_ready(&self) {
        let deadline = Instant::now() + TIMEOUT;
        for machine in &self.machines {
            let Some((_, node)) = &machine.running else {
                continue;
            };
            while !node.health().ready {
                assert!(
                    Instant::now() < deadline,
                    "node did not become ready: {:?}",
                    node.health()
                );
                std::thread::sleep(Duration::from_millis(5));
            }
        }
    }

    fn clock(&self) -> TestClock {
        TestClock {
            started: Instant::now(),
            skipped_ms: Arc::clone(&self.skipped_ms),
        }
    }

    /// Returns the current time, which is the same on all machines.
    pub(crate) fn now(&self) -> Timestamp {
        self.clock().now()
    }

    /// Advances the clocks of all machines, simulating an idle period.
    pub(crate) fn advance_time(&self, idle: Duration) {
        let idle_ms = idle.as_millis() as u64;
        self.skipped_ms.fetch_add(idle_ms, Ordering::SeqCst);
    }

    pub(crate) fn failures(&self) -> Vec<String> {
        self.failures.lock().clone()
    }
}

struct Starting {
    runtime: Runtime,
    node: tokio::task::JoinHandle<Arc<ManagedNode>>,
}

impl Starting {
    fn finish(self) -> (Runtime, Arc<ManagedNode>) {
        let with_timeout = async { tokio::time::timeout(TIMEOUT, self.node).await };
        let node = self.runtime.block_on(with_timeout).unwrap().unwrap();
        (self.runtime, node)
    }
}

/// A client that sends all of its requests to one node.
#[derive(Clone)]
pub(crate) struct Client(pub(crate) Arc<ManagedNode>);

pub(crate) fn caller() -> Caller {
    Caller {
        account: AccountId::default(),
        region: Region::default(),
        principal: "anonymous".to_owned(),
        sender_id: "anonymous".to_owned(),
        source_address: Ipv4Addr::LOCALHOST.into(),
        request_id: "test".to_owned(),
        attempt: None,
    }
}

impl Client {
    pub(crate) async fn create(&self, name: &str) -> Arc<QueueInfo> {
        self.create_with(name, AttributeChanges::default()).await
    }

    pub(crate) async fn create_with(&self, name: &str, given: AttributeChanges) -> Arc<QueueInfo> {
        let name = QueueName::parse(name).unwrap();
        let mut attributes = if name.is_fifo() {
            QueueAttributes::fifo()
        } else {
            QueueAttributes::standard()
        };
        given.apply_to(&mut attributes);
        let request = CreateQueue {
            name,
            attributes,
            specified: given,
            tags: QueueTags::new(),
        };
        self.0
            .gateway()
            .create_queue(&caller(), Authorized::new(request))
            .await
            .unwrap()
    }

    pub(crate) async fn find(&self, name: &str) -> Result<Arc<QueueInfo>, ServiceError> {
        let name = QueueName::parse(name).unwrap();
        self.0
            .gateway()
            .find_queue(&caller(), &AccountId::default(), &name)
            .await
    }

    pub(crate) async fn send(
        &self,
        queue: &Arc<QueueInfo>,
        group: &str,
        body: &str,
    ) -> Result<(), ServiceError> {
        let sent = self.send_all(queue, vec![entry(group, body)]).await?;
        for sent in sent {
            sent.unwrap();
        }
        Ok(())
    }

    pub(crate) async fn send_all(
        &self,
        queue: &Arc<QueueInfo>,
        entries: Vec<SendEntry>,
    ) -> Result<Vec<Result<SentMessage, MessageError>>, ServiceError> {
        self.0
            .gateway()
            .send(&caller(), &Authorized::new(Arc::clone(queue)), entries)
            .await
    }

    /// Sends 1,030 distinct messages for each partition of a standard queue, and returns the total.
    ///
    /// A gateway only moves on to the next partition when about 1,000 small messages are pending
    /// for the previous one, so all of the messages are sent concurrently.
    pub(crate) async fn fill_partitions(&self, queue: &Arc<QueueInfo>) -> usize {
        let batches = 103 * usize::from(queue.partition_count);
        let sends = (0..batches).map(|batch| {
            let entries = (0..10).map(|n| entry("", &(10 * batch + n).to_string()));
            self.send_all(queue, entries.collect())
        });
        for sent in join_all(sends).await {
            assert!(sent.unwrap().iter().all(Result::is_ok));
        }
        let mut used = 0;
        for partition in 0..queue.partition_count {
            let start = PeekPosition {
                partition,
                place: None,
            };
            let page = self
                .0
                .inspector
                .peek(queue, MessageState::Visible, start, 1);
            used += page.await.unwrap().messages.len();
        }
        assert!(used > 1, "all messages were sent to the same partition");
        10 * batches
    }

    pub(crate) async fn receive(
        &self,
        queue: &Arc<QueueInfo>,
        wait_time_seconds: u32,
        attempt_id: &str,
    ) -> Result<Vec<ReceivedMessage>, ServiceError> {
        let request = ReceiveRequest {
            messages_max: 10,
            visibility_timeout_seconds: None,
            wait_time_seconds: Some(wait_time_seconds),
            attempt_id: attempt_id.to_owned(),
            interrupt: squorum_types::Interrupt::default(),
        };
        let mut delivery = self
            .0
            .gateway()
            .receive(&caller(), &Authorized::new(Arc::clone(queue)), request)
            .await?;
        let messages = std::mem::take(&mut delivery.messages);
        delivery.confirm();
        Ok(messages)
    }

    pub(crate) async fn delete(
        &self,
        queue: &Arc<QueueInfo>,
        messages: &[ReceivedMessage],
    ) -> Result<(), ServiceError> {
        let handles = messages.iter().map(|m| m.receipt_handle.clone()).collect();
        let deleted = self
            .0
            .gateway()
            .delete(&caller(), &Authorized::new(Arc::clone(queue)), handles)
            .await?;
        for deleted in deleted {
            deleted.unwrap();
        }
        Ok(())
    }

    /// Receives once, deletes the received messages and returns their bodies.
    pub(crate) async fn take(&self, queue: &Arc<QueueInfo>) -> Vec<String> {
        let messages = self.receive(queue, 1, "").await.unwrap();
        if !messages.is_empty() {
            self.delete(queue, &messages).await.unwrap();
        }
        let bodies = messages.iter().map(|message| message.body.to_vec());
        bodies
            .map(|body| String::from_utf8(body).unwrap())
            .collect()
    }

    /// Receives and deletes messages until it has collected at least `count`, then returns their
    /// bodies.
    pub(crate) async fn drain(&self, queue: &Arc<QueueInfo>, count: usize) -> Vec<String> {
        let mut bodies = Vec::new();
        let drain = async {
            while bodies.len() < count {
                bodies.extend(self.take(queue).await);
            }
        };
        let drained = tokio::time::timeout(TIMEOUT, drain).await;
        drained.unwrap_or_else(|_| panic!("received only {} of {count} messages", bodies.len()));
        bodies
    }
}

/// Builds a message. If it has a message group, the body also serves as the deduplication ID.
pub(crate) fn entry(group: &str, body: &str) -> SendEntry {
    SendEntry {
        body: Bytes::copy_from_slice(body.as_bytes()),
        body_md5: [1; 16],
        attributes: Bytes::new(),
        size_bytes: body.len(),
        delay_seconds: None,
        deliver_at: None,
        group_id: group.to_owned(),
        deduplication_id: if group.is_empty() { "" } else { body }.to_owned(),
        deduplicates_by_content: false,
        trace_header: String::new(),
    }
}

pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    // This timeout is longer than the timeouts inside the future. We want those to expire first,
    // because their failure messages are more specific.
    runtime.block_on(async { tokio::time::timeout(2 * TIMEOUT, future).await.unwrap() })
}
