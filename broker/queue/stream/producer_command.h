// ProducerCommand: reads or removes one of a stream's named producers. It is the payload of a
// command for the part `deduplication_part_id`. Pure value; the name is a view.
//
//   | action u8 | stream varint | name string |
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue {

class QueueTable;

struct ProducerCommand {
  enum class Action : std::uint8_t {
    read,    // the outcome's value is the producer's highest id, or 0
    remove,  // the outcome's value is 1 if the stream had that producer
  };

  Action action = Action::read;
  QueueId stream;
  std::string_view name;

  std::string encode() const;
  // Returns nothing if malformed.
  static std::optional<ProducerCommand> decode(std::string_view payload);
  // A stream that nobody has used yet has no record, and so no producers.
  Outcome apply(QueueTable& queues) const;
};

}  // namespace warren::queue
