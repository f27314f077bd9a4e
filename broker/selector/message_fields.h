// MessageFields: the headers and properties that an expression names, and where a message has them.
// All are read in one pass over its octets, and nothing else is decoded. Owned by a Program; pure.
// Source: AMQP 0-9-1 §4.2.6.1, §1.9.
#pragma once

#include <array>
#include <boost/container/static_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/selector/value.h"

namespace warren::selector {

class MessageFields {
 public:
  static constexpr std::size_t limit = 64;
  static constexpr std::size_t properties = 14;
  using Values = boost::container::static_vector<Value, limit>;
  enum class TimeUnit : std::uint8_t { seconds, milliseconds };

  MessageFields() = default;
  explicit MessageFields(TimeUnit unit) : per_second_(unit == TimeUnit::seconds ? 1 : 1000) {}

  // Of "message_id" and so on. nullopt: there is no such property.
  static std::optional<std::size_t> property_of(std::string_view name);

  // Where read() puts its value; the same for the same name.
  std::size_t add_header(std::string_view name);
  std::size_t add_property(std::size_t property);
  std::size_t size() const { return size_; }

  // Null: the message does not have it. REQUIRES: size() is within the limit. The views point into
  // the octets, which are as queue::Content has them.
  Values read(std::string_view octets) const;

 private:
  void read_headers(std::string_view fields, Values& values) const;

  std::map<std::string, std::size_t, std::less<>> headers_;
  std::array<std::optional<std::size_t>, properties> properties_;
  std::size_t size_ = 0;
  unsigned per_second_ = 1;  // scales timestamps
};

}  // namespace warren::selector
