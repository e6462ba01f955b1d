//! The RPCs that read the messages of a partition from its leader.

use squorum_proto::gateway::{
    GroupList, ListGroupsRequest, MessageSources, NameList, PeekRequest, ReadNamesRequest,
    ReadSourcesRequest, list_groups_response, peek_response, read_names_response,
    read_sources_response,
};
use squorum_queue::Peeked;
use squorum_types::NodeId;
use squorum_types::service::MessageState;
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
        let (first, has_any_state) = self.peek_once(leader, query, deadline).await?;
        if has_any_state || query.filter.state.is_some() {
            return Ok(first);
        }
        // The leader runs an older version, and has returned only visible messages.
        let mut pages = vec![first];
        for state in [MessageState::InFlight, MessageState::Delayed] {
            let mut query = query.clone();
            query.filter.state = Some(state);
            pages.push(self.peek_once(leader, &query, deadline).await?.0);
        }
        Ok(peek::merge(pages, query.count_max))
    }

    /// Returns a page, and whether the leader included messages in any state.
    async fn peek_once(
        &self,
        leader: NodeId,
        query: &PeekQuery,
        deadline: Instant,
    ) -> Result<(Peeked, bool), SubmitError> {
        let request = PeekRequest::from(query);
        let rpc = |mut client: Client| async move { client.peek(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(peek_response::Result::Messages(response)) => {
                let has_any_state = response.any_state;
                let page = peek::decode_response(response, query);
                Ok((page.ok_or(SubmitError::OutcomeUnknown)?, has_any_state))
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
