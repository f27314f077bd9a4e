// The witnesses of a record: the positions of the nodes' disks. They show a rollback of all disks,
// which the logs cannot, because a second history uses the same terms and indexes again. On the
// catalog's reactor. docs/internals/decisions/0074-the-archive.md.
#pragma once

#include <cstddef>
#include <span>

#include "broker/archive/archiver.h"
#include "broker/archive/writer/queries.h"

namespace warren::archive {

proto::ArchiveWitness own_witness(const Surroundings& around);
proto::CheckHistoryReply check_own_history(const Surroundings& around, const Witnesses& witnesses);

// One disk that has its position is enough, because the others recover from it. After a loss, it
// fails until all `members`, the witnesses that are still in the cluster, have replied. Pure.
Result<bool> shows_rollback(std::span<const proto::CheckHistoryReply> replies, std::size_t members);
// Asks the nodes, unless this one has its position. `done` runs on any thread, possibly at once.
void find_rollback(const Surroundings& around, const Witnesses& witnesses, const Done<bool>& done);

}  // namespace warren::archive
