// PublishedMessage: a message as its publisher sent it, without the framing. Pure views: any
// thread.
#pragma once

#include <fmt/format.h>
#include <cstdint>
#include <string_view>
#include "broker/amqp_codec/properties.h"
#include "broker/base/bytes.h"

namespace warren::amqp {

struct PublishedMessage {
  std::string_view exchange;
  std::string_view routing_key;
  bool mandatory = false;
  bool immediate = false;
  std::string_view raw_properties;  // validated; see properties.h
  PropertyScan properties;          // the scan of raw_properties
  Bytes body;                       // without an owner it is a view like the others
  std::string_view native{};        // see base/native_format.h
};

inline Error message_too_large(std::uint64_t body_bytes, std::uint64_t most) {
  return {ReplyCode::precondition_failed,
          fmt::format("message size {} is larger than configured max size {}", body_bytes, most)};
}

}  // namespace warren::amqp
