#include "broker/archive/writer/witnesses.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/peers/wire.h"
#include "storage/integrity/store_history.h"

namespace warren::archive {

namespace {

constexpr Milliseconds history_check_time_limit{3000};

}  // namespace

// During a move, the former members may be the only ones with the group's data.
std::vector<VoterDisks> voter_disks_of(const catalog::Snapshot& catalog) {
  std::vector<VoterDisks> groups;
  catalog.for_each_group([&groups](const catalog::GroupInfo& group) {
    VoterDisks& disks = groups.emplace_back();
    for (const auto* members : {&group.desired, &group.former})
      for (const catalog::MemberAssignment& member : *members)
        if (member.voter) disks.insert(member.disk);
  });
  return groups;
}

proto::ArchiveWitness own_witness(const Surroundings& around) {
  const storage::StorePosition position = around.history.runs().back();
  proto::ArchiveWitness witness;
  witness.set_disk(around.disk.value);
  witness.set_run(position.run);
  witness.set_run_id(position.run_id);
  witness.set_sequence(position.sequence);
  return witness;
}

proto::CheckHistoryReply check_own_history(const Surroundings& around, const Witnesses& witnesses) {
  proto::CheckHistoryReply reply;
  const auto own = std::ranges::find(witnesses, around.disk.value, &proto::ArchiveWitness::disk);
  if (own == witnesses.end()) return reply;
  reply.set_has_lost_position(
      around.history.has_lost({own->run(), own->run_id(), own->sequence()}));
  reply.set_has_position(!reply.has_lost_position());
  return reply;
}

Result<bool> shows_rollback(const WitnessReplies& replies, std::span<const VoterDisks> groups) {
  Result<bool> verdict = false;
  for (std::size_t group = 0; group < groups.size(); ++group) {
    std::size_t kept = 0, lost = 0, silent = 0;
    for (const DiskId disk : groups[group]) {
      const auto witness = replies.find(disk);
      if (witness == replies.end()) continue;
      const auto& reply = witness->second;
      if (!reply) ++silent;
      if (reply && reply->has_position()) ++kept;
      if (reply && reply->has_lost_position()) ++lost;
    }
    if (kept > 0 || 2 * (lost + silent) <= groups[group].size()) continue;
    if (silent == 0) return true;
    verdict = fail(ReplyCode::internal_error,
                   fmt::format("only a node that does not answer can tell whether group {} still "
                               "has the archived changes. Start that node, or remove it",
                               group));
  }
  return verdict;
}

void find_rollback(const Surroundings& around, const Witnesses& witnesses, const Inbox& inbox,
                   const Done<bool>& done) {
  struct Inquiry {
    std::vector<VoterDisks> groups;
    Done<bool> done;
    WitnessReplies replies{};
    std::size_t open = 0;
  };
  const auto catalog = around.node_status.catalog();
  const auto inquiry = std::make_shared<Inquiry>(voter_disks_of(*catalog), done);
  proto::CheckHistoryRequest request;
  *request.mutable_witnesses() = witnesses;
  catalog->for_each_node([&](const catalog::NodeInfo& node) {
    if (std::ranges::count(witnesses, node.disk.value, &proto::ArchiveWitness::disk) == 0) return;
    inquiry->replies[node.disk] = std::nullopt;
    ++inquiry->open;
    const auto on_reply = [inquiry, disk = node.disk](const auto& reply) {
      inquiry->replies[disk] = reply;
      const Result<bool> verdict = shows_rollback(inquiry->replies, inquiry->groups);
      if ((--inquiry->open == 0 || verdict) && inquiry->done)
        std::exchange(inquiry->done, nullptr)(verdict);
    };
    around.wire.ask<CheckHistoryQuery>(node.id, request, history_check_time_limit,
                                       inbox.to(on_reply));
  });
  if (inquiry->open == 0) done(false);
}

}  // namespace warren::archive
