// PendingFetch: one Fetch, from its first survey to its response. It waits without holding records,
// reserves memory for its plan, and then reads. Destroying it cancels it. Owned by the connection's
// part in fetch.cpp; lives on its reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "broker/protocols/kafka/call.h"
#include "broker/protocols/kafka/codec/messages/fetch.h"
#include "broker/protocols/kafka/handlers/fetch/fetch_session.h"
#include "broker/protocols/kafka/handlers/fetch/partition_reader.h"
#include "broker/protocols/kafka/handlers/fetch/preferred_replicas.h"
#include "broker/protocols/kafka/handlers/fetch/redirect_history.h"
#include "broker/service/log/large_rows/row_hold.h"
#include "broker/service/stats/channel_stats.h"

namespace warren::kafka {

// The state that lasts from one Fetch of a connection to the next.
struct FetchHistory {
  // The hold ends once its response has released the token.
  struct HeldRow {
    std::weak_ptr<const void> token;
    std::unique_ptr<service::RowHold> hold;
  };

  service::ChannelStats stats;
  QueueId first_unserved{};  // had records, but got none; the next response begins with it
  std::list<HeldRow> held_rows{};
  BootTime next_warning{0};
  RedirectHistory redirects{};
};

class PendingFetch {
 public:
  // `history` must outlive it. REQUIRES: the session is prepared.
  PendingFetch(Call<FetchRequest> call, std::shared_ptr<FetchSession> session,
               FetchHistory& history, Redirects redirects);
  ~PendingFetch();
  PendingFetch(const PendingFetch&) = delete;
  PendingFetch& operator=(const PendingFetch&) = delete;

  bool is_answered() const { return !call_.is_open(); }
  void on_tick();

 private:
  using Served = std::map<std::size_t, FetchResponse::Partition>;  // by slot

  PartitionReader::Ports make_ports();
  std::size_t budget_bytes() const;
  QueueId& first_unserved() const;
  void begin_reading();
  void start_readers();
  void on_reader_done();
  void on_reading_late();
  void respond();
  void take_outcome(std::size_t share, FetchResponse::Partition& out, std::size_t& left);
  FetchResponse::Partition describe(std::size_t slot) const;
  FetchResponse::Partition report(std::size_t slot, Served& served);
  void redirect(std::size_t slot, NodeId node, FetchResponse::Partition& out);
  void report_all(Served& served, FetchResponse& response);
  void report_changes(Served& served, FetchResponse& response);
  void note_unserved(const Served& served);

  const Call<FetchRequest> call_;
  ConnectionContext& context_;
  FetchHistory& history_;
  const std::shared_ptr<FetchSession> session_;
  const PartitionStates& states_;
  const std::span<const FetchPosition> positions_;
  const Redirects redirects_;
  std::size_t start_ = 0;
  const BootTime began_;
  service::Charge memory_, set_memory_;
  FetchWait& wait_;
  std::vector<FetchShare> shares_;
  const PartitionReader::Ports ports_;
  std::deque<PartitionReader> readers_;  // of the first shares
  std::size_t done_readers_ = 0;
  BootTime reading_since_{0};
  runtime::Timer timer_;
};

}  // namespace warren::kafka
