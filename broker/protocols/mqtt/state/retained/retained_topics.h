// RetainedTopics: the topic of each message in a retained store, indexed by name, by ordinal and by
// deadline. A topic takes one allocation of its name plus 16 bytes, and a pointer in each index.
// Replicated state, owned by a RetainedStore; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/base/ids.h"

namespace warren::mqtt {

struct RetainedTopic {
  std::string_view name;  // valid until the topic is erased
  Ordinal ordinal;        // of its message
  Stamp deadline;         // 0: none

  bool has_expired(Stamp now) const { return deadline && deadline <= now; }
};

class RetainedTopics {
 public:
  static constexpr std::size_t max_name_bytes = UINT16_MAX;
  // Returns false to stop. It must not change the topics.
  using Visit = std::function<bool(const RetainedTopic&)>;

  RetainedTopics();
  ~RetainedTopics();

  // Both return the ordinal that the topic had before.
  // REQUIRES: no topic has that ordinal, and the name has at most max_name_bytes.
  std::optional<Ordinal> put(const RetainedTopic& topic);
  std::optional<Ordinal> erase(std::string_view name);

  bool contains(std::string_view name) const;
  std::optional<RetainedTopic> find(Ordinal ordinal) const;
  std::optional<RetainedTopic> next_to_expire() const;
  // Both start at the first topic that is not below `from`.
  void visit_by_name(std::string_view from, const Visit& visit) const;
  void visit_by_ordinal(Ordinal from, const Visit& visit) const;

  std::uint64_t size() const;
  std::uint64_t name_bytes() const { return name_bytes_; }
  std::size_t memory_bytes() const;

  // For metrics only: the count is not in snapshots.
  void count_refusal() { ++refusals_; }
  std::uint64_t refusals() const { return refusals_; }

 private:
  struct Indexes;  // keeps the B-trees out of this header

  const std::unique_ptr<Indexes> indexes_;
  std::uint64_t name_bytes_ = 0, refusals_ = 0;
};

}  // namespace warren::mqtt
