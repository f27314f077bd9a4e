#include "broker/archive/writer/witnesses.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/peers/ask_all.h"
#include "storage/integrity/store_history.h"

namespace warren::archive {

namespace {
constexpr Milliseconds history_check_time_limit{3000};
}  // namespace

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

Result<bool> shows_rollback(std::span<const proto::CheckHistoryReply> replies,
                            std::size_t members) {
  using Reply = proto::CheckHistoryReply;
  const auto lost = std::ranges::count_if(replies, &Reply::has_lost_position);
  if (lost == 0 || std::ranges::any_of(replies, &Reply::has_position)) return false;
  if (std::cmp_greater_equal(lost, members)) return true;
  return fail(ReplyCode::internal_error,
              "a node's disk has gone back in time, and only a node that is down can tell whether "
              "the cluster still has the archived changes. Start that node, or remove it");
}

void find_rollback(const Surroundings& around, const Witnesses& witnesses, const Done<bool>& done) {
  if (witnesses.empty() || check_own_history(around, witnesses).has_position()) return done(false);
  std::size_t members = 0;
  around.node_status.catalog()->for_each_node([&](const catalog::NodeInfo& node) {
    if (std::ranges::contains(witnesses, node.disk.value, &proto::ArchiveWitness::disk)) ++members;
  });
  proto::CheckHistoryRequest request;
  *request.mutable_witnesses() = witnesses;
  peers::ask_all<CheckHistoryQuery>(
      around.wire, request, history_check_time_limit,
      [members, done](const std::vector<proto::CheckHistoryReply>& replies) {
        done(shows_rollback(replies, members));
      });
}

}  // namespace warren::archive
