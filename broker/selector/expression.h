// Expression: which messages a consumer wants, in SQL's words over their headers and properties
// ("colour = 'red' AND weight BETWEEN 2 AND 5"). Parsed once, evaluated for every message.
// Immutable, and cheap to copy: any thread. Source: JMS 2.0 §3.8.1 (message selectors); AMQP Filter
// Expressions 1.0 §6.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/base/result.h"

namespace warren::selector {

struct Program;

inline constexpr std::size_t text_limit = 4096;  // bytes, of all clauses together

// A message that a filter is evaluated on. The views are those of queue::Content.
struct Candidate {
  std::string_view properties;
  std::string_view native;
  std::uint64_t now_ms = 0;  // since the Unix epoch; the value of UTC()
};

class Expression {
 public:
  // Of the empty text: matches every message.
  Expression() = default;

  // Parses an x-filter. Errors: 406 with what is wrong, and at which character.
  static Result<Expression> parse(std::string_view text);
  // Like parse(), but also accepts the result of encode_clauses(). A message must then match every
  // clause.
  static Result<Expression> load(std::string_view filter);

  // True only if the expression is true: neither false nor unknown. Its time is bounded by the
  // sizes of the filter and the candidate. It allocates only to convert an id or a reply address.
  bool matches(const Candidate& message) const;

  bool matches_all() const { return program_ == nullptr; }

  // What an octet of a message's properties costs at most, in readings without patterns.
  std::size_t weight() const { return weight_; }

 private:
  explicit Expression(std::shared_ptr<const Program> program);

  std::size_t weight_ = 1;
  std::shared_ptr<const Program> program_;
};

}  // namespace warren::selector
