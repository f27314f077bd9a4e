// The witnesses of a record: the positions of the nodes' disks. They show a rollback of all disks,
// which the logs cannot, because a second history uses the same terms and indexes again. On the
// catalog's reactor. docs/internals/decisions/0074-the-archive.md.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "broker/archive/archiver.h"
#include "broker/archive/writer/inbox.h"
#include "broker/archive/writer/queries.h"
#include "broker/catalog/snapshot.h"

namespace warren::archive {

proto::ArchiveWitness own_witness(const Surroundings& around);
proto::CheckHistoryReply check_own_history(const Surroundings& around, const Witnesses& witnesses);

// By witness: nullopt until it has replied.
using WitnessReplies = std::map<DiskId, std::optional<proto::CheckHistoryReply>>;
using VoterDisks = std::set<DiskId>;
std::vector<VoterDisks> voter_disks_of(const catalog::Snapshot& catalog);  // by group

// True if a majority of some group's voters have lost their positions, and none has its own, from
// which the others would recover. Fails while that depends on an absent reply. Pure.
Result<bool> shows_rollback(const WitnessReplies& replies, std::span<const VoterDisks> groups);
// Asks the witnesses, and waits only for those that decide. `done` runs through `inbox`, or at
// once.
void find_rollback(const Surroundings& around, const Witnesses& witnesses, const Inbox& inbox,
                   const Done<bool>& done);

}  // namespace warren::archive
