//! The requests that simulated clients send to a node. This module takes the place of the AWS front
//! end.

use std::iter;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use squorum_management::{ManagedNode, UpgradeError};
use squorum_meta::command::{self, CreateQueueOutcome};
use squorum_meta::{Command, Outcome, QueueKey, RequestId};
use squorum_node::Gateway;
use squorum_node::error::unexpected_outcome;
use squorum_topics::{Publication, Publish, Recipient, SubscriptionId, Topics};
use squorum_types::service::{
    Authorized, ChangeVisibilityEntry, CreateQueue, MessageError, Messages, MoveTasks, Queues,
    ReceiveRequest, ReceivedMessage, SendEntry, SentMessage, ServiceError, StartMove,
};
use squorum_types::{AccountId, Caller, DeduplicationScope, QueueArn, QueueName, Region, ShardId};
use tokio::sync::oneshot;

use super::SHARDS;
use super::plan::{QueuePlan, arn_of};
use super::push::{self, PushPlan, Route};
use super::redrive::Redrive;
use crate::endpoint::respond;

pub(super) type ReplySender<T> = oneshot::Sender<Result<T, ServiceError>>;
pub(super) type PerMessage<T> = Vec<Result<T, MessageError>>;

#[derive(Debug)]
pub(super) enum Call {
    Create {
        queue: Box<QueuePlan>,
        has_computed_shards: bool,
        respond: ReplySender<()>,
    },
    Send {
        queue: QueueName,
        entries: Vec<SendEntry>,
        respond: ReplySender<PerMessage<SentMessage>>,
    },
    Publish {
        topic_id: u128,
        shard: Option<ShardId>,
        /// The message to publish. The node fills in its recipients from `queues`.
        publication: Box<Publication>,
        queues: Vec<QueueName>,
        respond: ReplySender<Vec<SentMessage>>,
    },
    /// Chooses the shard that a new FIFO topic would store.
    PlaceTopic {
        topic_id: u128,
        respond: ReplySender<Option<ShardId>>,
    },
    Receive {
        queue: QueueName,
        request: ReceiveRequest,
        /// Whether to simulate a connection that breaks while the response is being written. The
        /// client then receives nothing.
        is_disconnected: bool,
        respond: ReplySender<Vec<ReceivedMessage>>,
    },
    Delete {
        queue: QueueName,
        handle: String,
        respond: ReplySender<PerMessage<()>>,
    },
    ChangeVisibility {
        queue: QueueName,
        entry: ChangeVisibilityEntry,
        respond: ReplySender<PerMessage<()>>,
    },
    /// Starts moving a dead-letter queue's messages back to their source, unless a move task is
    /// already running.
    StartMove {
        queue: QueueName,
        respond: ReplySender<()>,
    },
    /// Redrives selected messages, and returns how many of them existed and were moved.
    Redrive {
        redrive: Redrive,
        respond: ReplySender<usize>,
    },
    /// Creates the mapping or the subscription of a push route.
    Connect {
        plan: PushPlan,
        route: Route,
        respond: ReplySender<()>,
    },
    /// Raises the cluster's feature level to the level of the new version.
    FinishUpgrade { respond: ReplySender<()> },
    /// Returns the total number of messages in the queue, in all states.
    Count {
        queue: QueueName,
        respond: ReplySender<u64>,
    },
}

/// Serves a call. The call is cancelled if its client stops waiting.
#[allow(clippy::too_many_lines, reason = "one short match arm per call")]
pub(super) async fn serve(node: Arc<ManagedNode>, call: Call) {
    let (caller, gateway) = (caller(), node.gateway());
    match call {
        Call::Create {
            queue,
            has_computed_shards: true,
            respond: to,
        } => respond(to, create_with_computed_shards(&node, *queue)).await,
        Call::Create {
            queue, respond: to, ..
        } => {
            let request = CreateQueue {
                name: queue.name,
                attributes: queue.attributes,
                specified: Default::default(),
                tags: Default::default(),
            };
            respond(to, async {
                gateway
                    .create_queue(&caller, Authorized::new(request))
                    .await
                    .map(|_| ())
            })
            .await;
        }
        Call::Send {
            queue,
            entries,
            respond: to,
        } => {
            respond(to, async {
                let queue = gateway.find_queue(&caller, &caller.account, &queue).await?;
                gateway
                    .send(&caller, &Authorized::new(queue), entries)
                    .await
            })
            .await;
        }
        Call::Publish {
            topic_id,
            shard,
            mut publication,
            queues,
            respond: to,
        } => {
            respond(to, async {
                gateway.catch_up().await?;
                for (number, queue) in (1..).zip(&queues) {
                    publication.recipients.push(Recipient {
                        queue: Authorized::new(gateway.recipient(&arn_of(queue)).await?),
                        subscription: SubscriptionId([number; 16]),
                        is_raw: true,
                        cause: None,
                    });
                }
                let publish = Publish {
                    shard,
                    deduplication_key: 0,
                    topic_id,
                    publications: vec![*publication],
                };
                gateway.publish(&caller, Authorized::new(publish)).await
            })
            .await;
        }
        Call::PlaceTopic {
            topic_id,
            respond: to,
        } => {
            respond(to, async { Ok(gateway.new_topic_shard(topic_id)) }).await;
        }
        Call::Receive {
            queue,
            request,
            is_disconnected,
            respond,
        } => receive(gateway, &caller, &queue, request, is_disconnected, respond).await,
        Call::Delete {
            queue,
            handle,
            respond: to,
        } => {
            respond(to, async {
                let queue = gateway.find_queue(&caller, &caller.account, &queue).await?;
                gateway
                    .delete(&caller, &Authorized::new(queue), vec![handle])
                    .await
            })
            .await;
        }
        Call::ChangeVisibility {
            queue,
            entry,
            respond: to,
        } => {
            respond(to, async {
                let queue = gateway.find_queue(&caller, &caller.account, &queue).await?;
                gateway
                    .change_visibility(&caller, &Authorized::new(queue), vec![entry])
                    .await
            })
            .await;
        }
        Call::StartMove { queue, respond: to } => {
            respond(to, async {
                let queue = gateway.find_queue(&caller, &caller.account, &queue).await?;
                let start = StartMove {
                    destination: None,
                    messages_per_second_max: None,
                    allowed_destinations: None,
                };
                match gateway
                    .start_move(&caller, &Authorized::new(queue), start)
                    .await
                {
                    Ok(_) | Err(ServiceError::MoveIsRunning) => Ok(()),
                    Err(error) => Err(error),
                }
            })
            .await;
        }
        Call::Redrive {
            redrive,
            respond: to,
        } => respond(to, redrive.run(&node, &caller)).await,
        Call::Connect {
            plan,
            route,
            respond: to,
        } => respond(to, push::connect(gateway, &plan, route)).await,
        Call::FinishUpgrade { respond: to } => {
            respond(to, async {
                match node.administration.finish_upgrade().await {
                    Ok(_) => Ok(()),
                    Err(UpgradeError::Service(error)) => Err(error),
                    Err(UpgradeError::Straggler(_)) => Err(ServiceError::Unavailable {
                        reason: "not every member has reported the new version",
                    }),
                }
            })
            .await;
        }
        Call::Count { queue, respond: to } => {
            respond(to, async {
                let queue = gateway.find_queue(&caller, &caller.account, &queue).await?;
                let counters = gateway
                    .describe_queue(&caller, &Authorized::new(queue))
                    .await?
                    .counters;
                Ok(counters.visible + counters.in_flight + counters.delayed)
            })
            .await;
        }
    }
}

/// Proposes the command with which a cluster without a replication factor created its queues.
async fn create_with_computed_shards(
    node: &ManagedNode,
    queue: QueuePlan,
) -> Result<(), ServiceError> {
    let QueueArn {
        account,
        region,
        name,
    } = arn_of(&queue.name);
    let mut request_id = RequestId([0; 16]);
    iter::zip(&mut request_id.0, name.as_str().bytes()).for_each(|(to, byte)| *to = byte);
    let fifo = queue.attributes.fifo.as_ref();
    let create = command::CreateQueue {
        key: QueueKey {
            account,
            region,
            name,
        },
        partition_count: match fifo.map(|it| it.deduplication_scope) {
            Some(DeduplicationScope::Queue) => 1,
            _ => SHARDS,
        },
        shards: Vec::new(),
        attributes: queue.attributes,
        given: Default::default(),
        request_id,
        tags: Default::default(),
        controls: None,
        allows_recent_deletion: false,
        deduplication_key: 0,
    };
    let create = Command::CreateQueue(Box::new(create));
    match node.meta.propose(&create).await? {
        Outcome::CreateQueue(CreateQueueOutcome::Created(_)) => Ok(()),
        other => Err(unexpected_outcome(&other)),
    }
}

async fn receive(
    gateway: &Gateway,
    caller: &Caller,
    queue: &QueueName,
    request: ReceiveRequest,
    is_disconnected: bool,
    mut to: ReplySender<Vec<ReceivedMessage>>,
) {
    let received = async {
        let queue = gateway.find_queue(caller, &caller.account, queue).await?;
        gateway
            .receive(caller, &Authorized::new(queue), request)
            .await
    };
    tokio::select! {
        biased;
        result = received => match result {
            // Dropping the delivery without confirming it returns the messages to the queue.
            Ok(_) if is_disconnected => {}
            Ok(delivery) => {
                if to.send(Ok(delivery.messages.clone())).is_ok() {
                    delivery.confirm();
                }
            }
            Err(error) => {
                // Ignore the error if the client has stopped waiting.
                let _ = to.send(Err(error));
            }
        },
        () = to.closed() => {}
    }
}

pub(crate) fn caller() -> Caller {
    Caller {
        account: AccountId::default(),
        region: Region::default(),
        principal: "simulation".to_owned(),
        sender_id: "simulation".to_owned(),
        source_address: IpAddr::V4(Ipv4Addr::LOCALHOST),
        request_id: "simulation".to_owned(),
        attempt: None,
    }
}
