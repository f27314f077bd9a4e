// IsolationChecker: checks Kafka's transactions from what their clients see. A response, a record,
// a gap and a group's offset each show that a transaction has committed or aborted, and all such
// observations must agree. Transactions are numbered from 1, and commit their number as an offset.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "tests/simulation/clients/key.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class IsolationChecker {
 public:
  // Each transactional id commits the offset of the partition with its index.
  static constexpr std::size_t ids = 3;
  // The partitions of a plain topic, and then the one of a compacted topic.
  static constexpr std::size_t streams = 4, compacted_stream = 3;
  using Offsets = std::array<std::uint64_t, ids>;  // 0: none
  // A record's Key has its transaction, and its position there.
  using Records = std::map<Ordinal, Key>;

  static std::uint64_t compaction_key(const Key& record) {
    return (record.publisher + record.sequence) % 7;
  }

  explicit IsolationChecker(World& world) : world_(world) {}

  // An instance is a start of a producer. It fences those up to `earlier`, which was
  // last_instance() when it sent its request. Returns its number.
  std::uint64_t on_started(std::size_t id, std::uint64_t earlier);
  std::uint64_t last_instance() const { return last_instance_; }
  bool is_zombie(std::size_t id, std::uint64_t instance) const { return instance <= fenced_[id]; }

  std::uint64_t begin(std::size_t id, bool has_offset);
  void on_stored(std::size_t stream, Ordinal offset, const Key& record);
  // REQUIRES: all its writes were confirmed.
  void on_commit_sent(std::uint64_t transaction, std::uint64_t instance);
  void on_committed(std::uint64_t transaction) { observe(transaction, true, "its response"); }

  // A committed read has found only `read` from `first` to `end`.
  void on_read(std::size_t stream, Ordinal first, Ordinal end, const Records& read);
  // `before` was committed_offsets()[id] when the fetch of this stable offset began.
  void on_fetched(std::uint64_t before, std::uint64_t offset);

  const Offsets& committed_offsets() const { return committed_offsets_; }
  std::uint64_t commits(std::size_t id) const { return commits_[id]; }
  // The end of the last record that is known to be committed.
  Ordinal committed_end(std::size_t stream) const;

 private:
  struct Transaction {
    std::size_t id = 0;
    bool has_offset = false, may_commit = false;
    std::optional<bool> is_committed{};
    std::string_view evidence{};
  };

  void observe(std::uint64_t number, bool is_committed, std::string_view evidence);
  bool may_be_replaced(Records::const_iterator record) const;

  World& world_;
  std::map<std::uint64_t, Transaction> transactions_;
  std::array<Records, streams> stored_;
  Offsets committed_offsets_{};
  std::array<std::uint64_t, ids> fenced_{}, commits_{};
  std::uint64_t last_instance_ = 0;
};

}  // namespace warren::simulation
