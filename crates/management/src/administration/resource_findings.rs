//! Status findings about stored resources that are less protected than they appear.

use squorum_cluster::{Finding, FindingKind};
use squorum_functions::records::each_mapping;
use squorum_host::Node;
use squorum_identities::{AccessState, Identities, OwnerRemovals, role_arn};
use squorum_meta::read;
use squorum_node::records::read_error;
use squorum_policy::{Policy, PolicyKind};
use squorum_proto::identity::Role;
use squorum_proto::topic::Topic;
use squorum_records::{RecordError, RecordKey, RecordKind, TypedRecords};
use squorum_topics::records::topic;
use squorum_types::AccountId;

const NAMED_MAX: usize = 10;
const PAGE_ROWS: usize = 1_000;

/// The number of resources that have a problem, and the descriptions of the first few.
#[derive(Default)]
struct Affected {
    count: usize,
    named: Vec<String>,
}

impl Affected {
    fn add(&mut self, description: String) {
        self.count += 1;
        (self.named).extend((self.count <= NAMED_MAX).then_some(description));
    }

    fn finding(self, kind: FindingKind, what: &str, next_step: &str) -> Option<Finding> {
        let others = match self.count - self.named.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        let why = format!("This applies to {}{others}.", self.named.join(", "));
        (self.count > 0).then(|| Finding::new(kind, what, why, next_step))
    }
}

/// Reads the local replica, which takes time in proportion to the number of resources.
pub(super) fn find(node: &Node) -> Result<Vec<Finding>, RecordError> {
    let (state, mut findings) = (node.records.access_now()?.state, Vec::new());
    if state != AccessState::Open {
        findings.extend(trust_policies(node)?);
        findings.extend(protections(node)?);
    }
    if state == AccessState::Closed {
        findings.extend(owners(node)?);
    }
    Ok(findings)
}

fn trust_policies(node: &Node) -> Result<Option<Finding>, RecordError> {
    let key_of = |role: &Role| {
        let entity = role.entity.as_ref();
        let key =
            entity.and_then(|it| Some(RecordKey::role(&AccountId::parse(&it.account)?, &it.name)));
        // A corrupt record has no known key, so it ends the list.
        key.unwrap_or_else(|| RecordKey::new(RecordKind::Role, &[&[u8::MAX]]))
    };
    let mut roles = Affected::default();
    for role in node
        .records
        .iterate(RecordKey::all_of(RecordKind::Role), key_of)
    {
        let role = role?;
        if let Ok(policy) = Policy::parse(&role.trust_policy, PolicyKind::Trust)
            && let Some((entity, provider)) = role.entity.zip(policy.unrestricted_provider())
        {
            roles.add(format!("{} (for {provider})", role_arn(&entity)));
        }
    }
    Ok(roles.finding(
        FindingKind::TrustPolicyUnrestricted,
        "a role trusts an OIDC issuer without restricting the subject",
        "Add a StringEquals or StringLike condition on PROVIDER:sub to the trust policy.",
    ))
}

fn protections(node: &Node) -> Result<Option<Finding>, RecordError> {
    let (mut resources, lacks_key) = (Affected::default(), !node.records.has_master_key());
    for it in node.records.iterate(topic(""), |it: &Topic| topic(&it.arn)) {
        let it = it?;
        if lacks_key && it.attributes.contains_key("KmsMasterKeyId") {
            resources.add(format!("the KmsMasterKeyId of {}", it.arn));
        }
        if !it.data_protection_policy.is_empty() {
            resources.add(format!("the DataProtectionPolicy of {}", it.arn));
        }
    }
    let (mut after, mut has_more) = (None, lacks_key);
    while has_more {
        let page = read::queues(&node.store, after, PAGE_ROWS).map_err(read_error)?;
        (after, has_more) = (page.last().map(|it| it.info.id), page.len() == PAGE_ROWS);
        let queues = page.iter().map(|it| &it.info);
        for queue in queues.filter(|it| it.attributes.kms_master_key_id.is_some()) {
            resources.add(format!("the KmsMasterKeyId of {}", queue.arn()));
        }
    }
    Ok(resources.finding(
        FindingKind::ProtectionNotApplied,
        "a queue or topic asks for a protection that is not applied",
        "For KmsMasterKeyId, set --master-key-file or --kms-key on every node, or remove the \
         attribute. Remove a DataProtectionPolicy, because Squorum does not inspect messages.",
    ))
}

fn owners(node: &Node) -> Result<impl Iterator<Item = Finding>, RecordError> {
    let (mut stopped, mut running) = (Affected::default(), Affected::default());
    let mut removals = OwnerRemovals::default();
    for it in each_mapping(&*node.records) {
        let it = it?;
        if it.is_enabled && removals.is_removed(&*node.records, &it)? == Some(true) {
            let (queue, function, owner) = (it.queue_arn, it.function_arn, it.principal);
            let text = format!("the mapping from {queue} to {function} (owned by {owner})");
            match it.stops_with_owner {
                true => stopped.add(text),
                false => running.add(text),
            }
        }
    }
    let kind = FindingKind::MappingOwnerRemoved;
    let step = "Take the mapping over with `squorum function resume FUNCTION --queue QUEUE`, or \
        delete it.";
    let what = "a mapping has stopped, because its owner was removed or has no policies";
    let stopped = stopped.finding(kind, what, step);
    let what = "a mapping from an earlier version has outlived its owner";
    let stopped = stopped.map(|it| it.escalate_if(true));
    Ok(stopped.into_iter().chain(running.finding(kind, what, step)))
}
