// Clause: one of the filters of an AMQP 1.0 link. A consumer carries all of them to the leader as
// one string, from feature level 3 on. Pure: any thread.
//
//   0 (1)                              no valid x-filter begins with this byte
//   kind (1), length (4), source       for each clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace warren::selector {

inline constexpr std::size_t clause_limit = 16;

struct Clause {
  enum class Kind : std::uint8_t {
    sql = 1,
    jms_selector = 2,
    properties = 3,
    application_properties = 4,
  };
  Kind kind = Kind::sql;
  std::string source;  // the text of an expression, or the encoded map of a property filter
};

// Returns the empty string if there are no clauses.
std::string encode_clauses(std::span<const Clause> clauses);
inline bool has_clauses(std::string_view filter) {
  return filter.starts_with('\0');
}
// REQUIRES: has_clauses(filter). Error: 406, malformed or beyond clause_limit. The kinds are not
// checked.
Result<std::vector<Clause>> decode_clauses(std::string_view filter);

}  // namespace warren::selector
