// SubscriptionCounts: the readers of streams on one reactor that have no channel, and that no
// queue's leader knows. Listings add them to the consumers of their client and of their stream.
// Owned by Traffic; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "broker/base/ids.h"

namespace warren::service {

class SubscriptionCounts {
 public:
  // Counts one subscription for as long as it exists. It must not outlive the counts.
  class Entry {
   public:
    // `client` is Client::key().
    Entry(SubscriptionCounts& counts, std::uint64_t client, QueueId stream)
        : counts_(counts), place_(counts.by_client_.emplace(client, stream)) {
      ++counts_.by_stream_[stream];
    }
    ~Entry() {
      const auto stream = counts_.by_stream_.find(place_->second);
      if (--stream->second == 0) counts_.by_stream_.erase(stream);
      counts_.by_client_.erase(place_);
    }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    SubscriptionCounts& counts_;
    const std::multimap<std::uint64_t, QueueId>::iterator place_;
  };

  // The client's subscriptions to `stream`, or to all streams if it is unset.
  std::size_t of_client(std::uint64_t client, QueueId stream) const {
    std::size_t count = 0;
    for (auto [at, end] = by_client_.equal_range(client); at != end; ++at)
      if (!stream || at->second == stream) ++count;
    return count;
  }
  const std::map<QueueId, std::uint64_t>& by_stream() const { return by_stream_; }

 private:
  std::multimap<std::uint64_t, QueueId> by_client_;
  std::map<QueueId, std::uint64_t> by_stream_;
};

}  // namespace warren::service
