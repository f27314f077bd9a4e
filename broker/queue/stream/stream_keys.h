// StreamKeys: which message of a compacted stream is the newest of each key: when the next one
// comes, it goes. And which of them say that their key is deleted: they stay for a day, so that
// readers learn of it. Part of the replicated state, owned by a QueueRecord; pure, deterministic.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/order_key.h"
#include "broker/queue/state/duplicate_window.h"

namespace warren::queue {

class StreamIndex;

// The headers of a message that comes: read only for a queue that goes by one of them.
class HeaderKeys {
 public:
  // Of the header's value; none: it has no such header.
  virtual DuplicateKey key_of(std::string_view header) const = 0;
  // Empty if the message has no key in that index.
  virtual std::string_view index_key(const StreamIndex&) const { return {}; }
  // `source` is the value of a queue's x-order-key.
  virtual OrderKey order_key(std::string_view /*source*/) const { return {}; }

 protected:
  ~HeaderKeys() = default;
};

class StreamKeys {
 public:
  // Part of what a log means.
  static constexpr std::uint64_t deletion_kept_ms = 86'400'000;

  // The message is on its way: it is delayed, or add() follows.
  void expect(MessageId message, const DuplicateKey& key);
  // It will not come.
  void forget(MessageId message) { coming_.erase(message); }
  // It is there now, above all others. `deletes`: its body is empty. Returns the one that it takes
  // the place of.
  std::optional<Ordinal> add(MessageId message, Ordinal ordinal, bool deletes, Stamp now);
  // The first deletion that is a day old, which is forgotten. After add(): so it is not the newest.
  std::optional<Ordinal> end_deletion(Stamp now);
  // Messages below `first` are gone, and so many are there.
  void trim(Ordinal first, std::uint64_t messages);

  // The newest of each key, in order.
  std::vector<std::pair<Ordinal, DuplicateKey>> newest() const;

  std::size_t memory_octets() const;
  void encode(ByteWriter& out) const;
  // REQUIRES: nothing was ever in it. False: malformed.
  bool decode(ByteReader& in);

 private:
  struct Hash {
    using is_avalanching = void;
    std::size_t operator()(const DuplicateKey& key) const noexcept { return key.low; }
  };
  struct Deletion {
    Stamp came;
    DuplicateKey key;
  };

  Ordinal first_;
  // Those below `first_` are gone, and are forgotten many at a time.
  boost::unordered_flat_map<DuplicateKey, Ordinal, Hash> newest_;
  std::map<Ordinal, Deletion> deletions_;
  std::map<MessageId, DuplicateKey> coming_;
};

}  // namespace warren::queue
