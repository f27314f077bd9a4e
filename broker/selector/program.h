// Program: an expression as its parser leaves it, in postfix order, and its evaluation on a stack.
// Immutable once it is parsed: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "broker/selector/amqp10_fields.h"
#include "broker/selector/like_pattern.h"
#include "broker/selector/message_fields.h"
#include "broker/selector/value.h"

namespace warren::selector {

enum class Operation : std::uint8_t {
  // Puts a value on the stack, the one that `operand` says.
  constant,
  field,
  now,  // UTC()
  // Replaces the last value.
  negate,  // NOT
  minus,
  is_null,
  like,  // by the pattern that `operand` says
  // Replaces the last two.
  both,    // AND
  either,  // OR
  equal,
  unequal,
  unequal_of_same_type,  // in JMS, every comparison of different types is false
  less,
  at_most,
  more,
  at_least,
  add,
  subtract,
  multiply,
  divide,
  remainder,
  starts_with,
  ends_with,
  // Replaces the last three: value, lowest, highest.
  between,
  // (value, found so far, candidate) becomes (value, found so far).
  or_equal,
  // (value, found) becomes (found).
  end_list,
};

struct Step {
  Operation operation;
  std::uint16_t operand = 0;
};

// Parentheses within each other.
inline constexpr std::size_t depth_limit = 32;
// Each level has at most six values waiting: of OR, AND, BETWEEN or IN (two), a sum and a product.
// The result of the earlier clauses lies below them, and the current operand above.
inline constexpr std::size_t stack_limit = 6 * (depth_limit + 1) + 2;

struct Program {
  std::vector<Step> steps;
  std::vector<Value> constants;
  std::deque<std::string> texts;  // that constants point into
  std::vector<LikePattern> patterns;
  // A program uses only one of these two.
  MessageFields fields;
  Amqp10Fields amqp10_fields;

  void emit(Operation operation, std::size_t operand = 0) {
    steps.push_back({operation, static_cast<std::uint16_t>(operand)});
  }
  // A string is copied.
  void emit_constant(Value value);

  bool is_true(const Candidate& message) const;
};

}  // namespace warren::selector
