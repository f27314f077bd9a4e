// What tests look at of handouts, and give of messages' headers.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/queue/handout.h"
#include "broker/queue/stream/stream_keys.h"

namespace warren::queue {

inline std::vector<std::uint64_t> ordinals_of(const std::vector<Handout>& handouts) {
  std::vector<std::uint64_t> ordinals;
  for (const Handout& handout : handouts)
    ordinals.push_back(handout.ordinal.value);
  return ordinals;
}

// Whatever header is asked for has this value.
class OneKey final : public HeaderKeys {
 public:
  explicit OneKey(const DuplicateKey& key) : key_(key) {}
  DuplicateKey key_of(std::string_view) const override { return key_; }
  OrderKey order_key(std::string_view) const override { return OrderKey(key_.low); }

 private:
  DuplicateKey key_;
};

}  // namespace warren::queue
