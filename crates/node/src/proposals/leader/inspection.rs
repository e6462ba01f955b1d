//! The RPCs that read the messages of a partition from its leader.

use squorum_proto::gateway::{
    GroupList, ListGroupsRequest, MessageSources, NameList, PeekRequest, ReadNamesRequest,
    ReadSourcesRequest, list_groups_response, peek_response, read_names_response,
    read_sources_response,
};
use squorum_queue::Peeked;
use squorum_types::NodeId;
use tokio::time::Instant;

use super::convert::not_leader;
use super::peek::{self, PeekQuery};
use super::{Client, LeaderClient};
use crate::proposals::SubmitError;

impl LeaderClient {
    pub async fn peek(
        &self,
        leader: NodeId,
        query: &PeekQuery,
        deadline: Instant,
    ) -> Result<Peeked, SubmitError> {
        let request = PeekRequest::from(query);
        let rpc = |mut client: Client| async move { client.peek(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(peek_response::Result::Messages(response)) => {
                peek::decode_response(response).ok_or(SubmitError::OutcomeUnknown)
            }
            Some(peek_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }

    pub async fn list_groups(
        &self,
        leader: NodeId,
        request: ListGroupsRequest,
        deadline: Instant,
    ) -> Result<GroupList, SubmitError> {
        let rpc = |mut client: Client| async move { client.list_groups(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(list_groups_response::Result::Groups(groups)) => Ok(groups),
            Some(list_groups_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }

    pub(crate) async fn read_names(
        &self,
        leader: NodeId,
        request: ReadNamesRequest,
        deadline: Instant,
    ) -> Result<NameList, SubmitError> {
        let rpc = |mut client: Client| async move { client.read_names(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(read_names_response::Result::Names(names)) => Ok(names),
            Some(read_names_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }

    pub async fn read_sources(
        &self,
        leader: NodeId,
        request: ReadSourcesRequest,
        deadline: Instant,
    ) -> Result<MessageSources, SubmitError> {
        let rpc = |mut client: Client| async move { client.read_sources(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(read_sources_response::Result::Sources(sources)) => Ok(sources),
            Some(read_sources_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }
}
