// FetchedStreams: the partitions that a connection has fetched lately. Listings count it as a
// consumer of each. Lives on its connection's reactor.
#pragma once

#include <cstdint>
#include <map>

#include "broker/protocols/kafka/handlers/fetch/fetch_session.h"
#include "broker/service/client_description.h"
#include "broker/service/stats/subscription_counts.h"

namespace warren::kafka {

class FetchedStreams {
 public:
  explicit FetchedStreams(ConnectionContext& context) : context_(context) {}

  // Call it for each Fetch. REQUIRES: the session is prepared.
  void note(const FetchSession& session);
  // `is_fetching`: the last Fetch has not been answered.
  void on_tick(BootTime now, bool is_fetching);
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const;

 private:
  struct Fetched {
    Fetched(service::SubscriptionCounts& counts, std::uint64_t client, QueueId stream)
        : counted(counts, client, stream) {}

    service::SubscriptionCounts::Entry counted;
    Ordinal offset;
    BootTime noted_at{0};
  };

  ConnectionContext& context_;
  std::map<QueueId, Fetched> streams_;
  BootTime noted_at_{0}, fetching_at_{0}, next_sweep_{0};
};

}  // namespace warren::kafka
