// PublishConverter: turns a PUBLISH or a will into the stored form of a message, which is AMQP
// 0-9-1 properties, a native slice (base/mqtt_slice.h) and the payload. It reuses its buffers, and
// connections may share one. Pure: any thread, one at a time. Source: RabbitMQ 4.2's conversion.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_codec/message.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

struct PublishContext {
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view client_id;
  std::uint64_t now_ms = 0;  // since the Unix epoch; used only if the message expires
};

class PublishConverter {
 public:
  // The result points into the arguments' bytes and this object, until the next call. Its body has
  // no owner. REQUIRES: the topic is set, also if the packet used an alias. Error:
  // packet_too_large, beyond metadata_bytes_limit.
  Decoded<amqp::PublishedMessage> convert(const Publish& publish, const PublishContext& context);

 private:
  struct Fields;
  struct Header {
    std::string_view name;
    std::string_view value;
    std::size_t rank = 0;  // of several with one name, the lowest is kept
  };

  void clear();
  Fields read_fields(std::string_view properties);
  void write_view(const Publish& publish, const Fields& fields);
  void write_headers();

  std::string view_;
  std::string native_;
  std::string forwarded_;
  std::string response_key_;
  std::vector<Header> headers_;
};

}  // namespace warren::mqtt
