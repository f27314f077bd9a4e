#include "broker/cluster/placement/replica_inventory.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/lane/gather.h"
#include "broker/peers/ask_all.h"
#include "broker/peers/queries.h"
#include "raft/configuration.h"

namespace warren::cluster {

namespace {

constexpr Milliseconds inventory_timeout{3000};

std::vector<proto::SurveyedReplica> replicas_of(Lane& lane) {
  std::vector<proto::SurveyedReplica> rows;
  for (const raft_group::GroupListing& group : lane.groups().listing()) {
    const raft::MemberId self = lane.groups().driver().self(raft_group::raft_id(group.group));
    proto::SurveyedReplica& row = rows.emplace_back();
    row.set_group(group.group.value);
    row.set_disk(self.disk);
    row.set_assigned(self.assigned);
    row.set_term(group.status.term.value);
    row.set_durable(group.status.durable.value);
    row.set_durable_term(group.status.durable_term.value);
    row.set_abstains(group.status.abstaining || group.status.diverged);
    row.set_configuration(raft::encode_configuration(group.status.configuration));
    row.set_stamp_ms(lane.groups().find(group.group)->replica().state().stamp().value);
  }
  return rows;
}

ReplicaReport report_of(NodeId node, const proto::SurveyedReplica& row) {
  return {{node.value, row.disk(), row.assigned()},
          {.term = raft::Term(row.term()),
           .durable = raft::Index(row.durable()),
           .durable_term = raft::Term(row.durable_term()),
           .abstaining = row.abstains(),
           .configuration =
               raft::decode_configuration(row.configuration()).value_or(raft::Configuration())},
          Stamp(row.stamp_ms())};
}

}  // namespace

void answer_inventory_queries(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id,
                              NodeId self) {
  wire.answers().on<peers::Survey>([&lanes, cluster_id, self](const auto&, const auto& respond) {
    gather<proto::SurveyedReplica>(lanes, replicas_of, [=](const auto& rows) {
      proto::SurveyReply reply;
      reply.set_cluster_id(cluster_id);
      reply.set_node(self.value);
      reply.mutable_replicas()->Add(rows.begin(), rows.end());
      respond(reply);
    });
  });
}

void collect_inventory(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id,
                       InventoryDone done, OlderCatalog older) {
  Lane& lane = lanes.of(catalog_group_id);
  auto join = [&lane, &wire, cluster_id, older,
               done = std::move(done)](std::vector<proto::SurveyReply> replies) {
    const auto catalog = lane.catalog()->preview(*lane.groups().find(catalog_group_id));
    const NodeId last_known = catalog->roster().last_node;
    std::ranges::sort(replies, {}, &proto::SurveyReply::node);
    ReplicaInventory inventory;
    for (const proto::SurveyReply& reply : replies) {
      const NodeId node(reply.node());
      const bool is_forgotten = node <= last_known && catalog->node(node) == nullptr;
      if (reply.cluster_id() != cluster_id || is_forgotten) continue;
      inventory.nodes.push_back(node);
      for (const proto::SurveyedReplica& row : reply.replicas())
        inventory.groups[GroupId(row.group())].push_back(report_of(node, row));
    }
    const auto refuse = [&](NodeId id, const char* why) {
      const catalog::NodeInfo* node = catalog->node(id);
      done(fail(ReplyCode::precondition_failed, (node ? node->name : "another node") + why),
           catalog);
    };
    const std::vector<NodeId> reached = wire.reachable_nodes();
    for (const NodeId node : reached)
      if (std::ranges::count(replies, node.value, &proto::SurveyReply::node) == 0)
        return refuse(
            node,
            " is running but does not report its replicas: upgrade it, or stop it if it hangs");
    if (older == OlderCatalog::accepted) return done(inventory, catalog);
    if (const NodeId other = newer_catalog(inventory, reached.front()))
      return refuse(other, " has newer definitions than this node: run the command on that node");
    done(inventory, catalog);
  };
  peers::ask_all<peers::Survey>(wire, {}, inventory_timeout, [&lane, join](auto replies) {
    lane.reactor().post(std::bind_front(join, std::move(replies)));
  });
}

}  // namespace warren::cluster
