// Amqp10Fields: the fields that an AMQP 1.0 filter names. It reads them from the native slice, or
// converts them from the 0-9-1 properties if the message has none. Owned by a Program; pure.
// Source: AMQP 1.0 §3.2; AMQP JMS Mapping 1.0 §3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp10_codec/value.h"
#include "broker/selector/expression.h"
#include "broker/selector/message_fields.h"

namespace warren::selector {

// Binaries and UUIDs become strings of their bytes, and timestamps numbers of milliseconds.
Value from_amqp10(amqp10::Value value);

class Amqp10Fields {
 public:
  enum class Section : std::uint8_t { header, properties, jms };
  struct Known;
  // Owns the few values that are not in the message as they are compared, such as a UUID as text.
  using Texts = std::forward_list<std::string>;

  // These return the index of the value in the result of read(). Names are written with
  // underscores. nullopt: the section has no such field.
  std::optional<std::size_t> add(Section section, std::string_view name);
  std::size_t add_application_property(std::string_view name);
  std::size_t size() const { return fields_.size(); }

  // REQUIRES: size() is within MessageFields::limit.
  MessageFields::Values read(const Candidate& message, Texts& texts) const;

 private:
  struct Field {
    const Known* known = nullptr;      // null: an application property
    std::optional<std::size_t> basic;  // its index in basic_, if 0-9-1 has such a field
  };

  void read_application_properties(amqp10::Value map, MessageFields::Values& values) const;

  std::vector<Field> fields_;
  std::map<std::string, std::size_t, std::less<>> application_properties_;
  MessageFields basic_{MessageFields::TimeUnit::milliseconds};
  bool reads_header_ = false;  // the header is stored only as 0-9-1 properties
};

}  // namespace warren::selector
