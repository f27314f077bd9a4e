// A leader's entries that are proposed and not applied, and what they bring to queues that reject
// what is too much: those count what is on its way as well. Owned by a QueueLeader; pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "broker/base/ids.h"
#include "broker/queue/handout.h"

namespace warren::queue_group {

class EntriesInFlight {
 public:
  std::size_t size() const { return entries_.size(); }

  // Into the entry under construction: something that somebody waits for.
  void add_awaited() {
    ++building_.awaited;
    ++awaited_;
  }
  bool awaited() const { return awaited_ > 0; }

  // Counts the enqueues of the entry under construction, for queues of any kind.
  void add_enqueues(std::size_t count) {
    building_.enqueues += count;
    enqueues_ += count;
  }
  std::size_t enqueues() const { return enqueues_; }

  // Counts a command of the entry under construction that may add a sequenced producer.
  void add_producer() {
    ++building_.producers;
    ++producers_;
  }
  std::size_t producers() const { return producers_; }

  // Counts one message of the entry under construction for its queue.
  void add(QueueId queue, std::uint64_t octets) {
    for (queue::Load* load : {&building_.loads[queue], &coming_[queue]}) {
      ++load->messages;
      load->octets += octets;
    }
  }
  // What the entries bring that are not applied, the one under construction included.
  queue::Load coming(QueueId queue) const {
    auto it = coming_.find(queue);
    return it == coming_.end() ? queue::Load() : it->second;
  }

  // The entry under construction is done; it may have to wait for room in the log while the next
  // one is begun.
  void built() { built_ = std::exchange(building_, {}); }
  // REQUIRES: built() came before.
  void proposed(EntryIndex index) { entries_.push_back({index, std::exchange(built_, {})}); }
  void applied(EntryIndex through) {
    for (; !entries_.empty() && entries_.front().index <= through; entries_.pop_front()) {
      awaited_ -= entries_.front().brings.awaited;
      enqueues_ -= entries_.front().brings.enqueues;
      producers_ -= entries_.front().brings.producers;
      for (const auto& [queue, load] : entries_.front().brings.loads) {
        auto coming = coming_.find(queue);
        coming->second.messages -= load.messages;
        coming->second.octets -= load.octets;
        if (coming->second.messages == 0) coming_.erase(coming);
      }
    }
  }

 private:
  using Loads = std::map<QueueId, queue::Load>;
  struct Brings {
    std::uint64_t awaited = 0;
    std::size_t enqueues = 0, producers = 0;
    Loads loads;
  };
  struct Entry {
    EntryIndex index;
    Brings brings;
  };

  std::deque<Entry> entries_;
  Brings building_, built_;
  Loads coming_;
  std::uint64_t awaited_ = 0;
  std::size_t enqueues_ = 0, producers_ = 0;
};

}  // namespace warren::queue_group
