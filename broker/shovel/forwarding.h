// Forwarding: what a shovel changes in a message: its address, and the properties and headers that
// its definition asks for. Pure: any thread.
#pragma once

#include <cstdint>
#include <string>

#include "broker/shovel/definition.h"
#include "broker/shovel/message.h"

namespace warren::shovel {

struct Identity {
  std::string cluster, vhost, name;
};

class Forwarding {
 public:
  // `definition` outlives this.
  Forwarding(const Identity& shovel, const Definition& definition, const Uri& from, const Uri& to);

  void apply(Message& message, std::uint64_t now_s) const;

 private:
  const Definition& definition_;
  amqp::FieldTable trace_;  // its entry in x-shovelled
  bool edits_properties_ = false;
};

}  // namespace warren::shovel
