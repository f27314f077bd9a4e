// Checkpoint: the state that a migration needs to resume after an interruption. It is stored in
// global parameters of the destination, so the next run can start on any machine. Only streams need
// a position, because messages that were transferred from a queue are no longer in it.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"
#include "broker/migration/ledger.h"
#include "broker/migration/streams/copy_state.h"

namespace warren::migration {

// The progress of copying one stream.
struct StreamPosition {
  std::uint64_t next = 0;  // all source offsets below this are confirmed
  std::uint64_t sent = 0;  // offsets below this may have been published
  // The source also has the copy's records below this offset. A migration in the opposite direction
  // skips them.
  std::uint64_t shared = 0;
  bool is_new = false;  // the migration created the destination stream
  // The last range of offsets that RabbitMQ skipped: the offset after it, and its length.
  std::uint64_t gap_end = 0, gap_size = 0;
  CopyState copy;
};

class Checkpoint {
 public:
  // Reads the state for the cluster `source` from the destination's exported `definitions`. `api`
  // must outlive this.
  Checkpoint(const Api& api, std::string source, const json::value& definitions);

  // The vhosts for which the cutover was announced.
  const std::set<std::string>& cut_over() const { return cut_over_; }
  bool is_cut_over(const std::string& vhost) const { return cut_over_.contains(vhost); }
  Outcome<> set_cut_over(const std::string& vhost, bool cut_over);
  // Forgets the cutover of vhosts that were deleted since, for example after a rehearsal, so that
  // they are migrated from the start.
  Outcome<> forget_deleted();

  // Records every few seconds that a vhost is forwarded, or that the run has ended properly.
  Outcome<> set_forwarding(const std::string& vhost, bool is_forwarding);
  // Records that a run ends without waiting for the clients. It stores Drops::latest.
  Outcome<> set_left_early(const std::string& vhost, const Ledger& ledger);
  // The time since such a run ended, or an interrupted one last recorded that it was forwarding.
  std::optional<std::chrono::seconds> time_since_interruption(const std::string& vhost) const;
  DropBaseline earlier_drops(const Queue& queue) const;

  std::optional<StreamPosition> stream_position(const Queue& stream) const;
  Outcome<> set(const Queue& stream, const StreamPosition& stream_position);

  // The plan from which an unfinished FederationHandover resumes. Null if there is none.
  json::value handover(const std::string& vhost) const;
  Outcome<> set_handover(const std::string& vhost, const json::value& handover);

  // The auto-delete queues that an unfinished run keeps at the source; see QueueKeeper.
  json::array kept_queues(const std::string& vhost) const;
  Outcome<> set_kept_queues(const std::string& vhost, const json::array& queues);

 private:
  std::string kept_queues_name(const std::string& vhost) const;
  std::string handover_name(const std::string& vhost) const;
  std::string name_of(const Queue& stream) const;
  json::value get(const std::string& name) const;
  // Null deletes the parameter.
  Outcome<> put(const std::string& name, const json::value& value);

  const Api& api_;
  const std::string source_;
  std::map<std::string, json::value> values_;
  std::set<std::string> cut_over_, deleted_;
  std::map<std::string, json::value> earlier_runs_;  // by vhost; only those that left clients
};

}  // namespace warren::migration
