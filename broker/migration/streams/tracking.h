// Tracking: what a stream remembers about its clients, and the decision which of it to copy.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"
#include "broker/migration/streams/copy_state.h"

namespace warren::migration {

using NamedNumbers = std::map<std::string, std::uint64_t>;

struct Tracking {
  NamedNumbers offsets;  // of stream clients: the last record that each has processed
  NamedNumbers writers;  // the highest publishing id of each named publisher
  NamedNumbers tags;     // of Warren's AMQP consumers: the next record that each will read
};

// These block. The first reads `offsets` and `writers`, without the publishers of migrations
// and of RabbitMQ's AMQP channels.
Outcome<Tracking> read_tracking(const Api& api, const Queue& stream);
Outcome<NamedNumbers> read_consumer_tags(const Api& warren, const Queue& stream);

// Decides about the offsets of one kind. Pure.
class OffsetPlan {
 public:
  // See OffsetMap::translate().
  using Translate = std::function<std::optional<std::uint64_t>(std::uint64_t next)>;

  // `to_next` is 1 for Tracking::offsets, and 0 for Tracking::tags.
  OffsetPlan(const NamedNumbers& source, std::uint64_t to_next, const CopiedOffsets& copied,
             const Translate& translate);

  // The offsets that have changed since they were last copied.
  const CopiedOffsets& changed() const { return changed_; }
  // The names whose offset has no counterpart at the destination.
  const std::vector<std::string>& untranslated() const { return untranslated_; }

  struct Decision {
    NamedNumbers writes;
    std::vector<std::string> conflicts;  // the destination had its own offset from the start
  };
  // An offset that a consumer has stored at the destination stays, unless `replaces_all`.
  Decision decide(const NamedNumbers& destination, bool replaces_all) const;

 private:
  const CopiedOffsets& copied_;
  CopiedOffsets changed_;
  std::vector<std::string> untranslated_;
};

}  // namespace warren::migration
