#include "broker/selector/program.h"

#include <cmath>
#include <compare>
#include <optional>
#include <utility>

namespace warren::selector {

namespace {

using Stack = boost::container::static_vector<Value, stack_limit>;

Value take(Stack& stack) {
  const Value last = stack.back();
  stack.pop_back();
  return last;
}

// nullopt: unknown, and so is whatever is no truth value.
std::optional<bool> truth(const Value& value) {
  const bool* is = std::get_if<bool>(&value);
  return is != nullptr ? std::optional(*is) : std::nullopt;
}

Value known(std::optional<bool> truth) {
  return truth ? Value(*truth) : Value(Null{});
}

Value both(const Value& a, const Value& b) {
  const auto left = truth(a), right = truth(b);
  if (left == false || right == false) return false;
  return known(left ? right : left);
}

Value either(const Value& a, const Value& b) {
  const auto left = truth(a), right = truth(b);
  if (left == true || right == true) return true;
  return known(left ? right : left);
}

std::partial_ordering order(const Value& a, const Value& b) {
  if (a.index() != b.index()) return std::partial_ordering::unordered;
  if (const auto* number = std::get_if<Number>(&a)) return *number <=> std::get<Number>(b);
  if (const auto* text = std::get_if<std::string_view>(&a))
    return *text <=> std::get<std::string_view>(b);
  return truth(a) && truth(a) == truth(b) ? std::partial_ordering::equivalent
                                          : std::partial_ordering::unordered;
}

bool is_null(const Value& value) {
  return std::holds_alternative<Null>(value);
}

// Values of different types are unequal, and neither is less.
Value compare(Operation operation, const Value& a, const Value& b) {
  if (is_null(a) || is_null(b)) return Null{};
  const std::partial_ordering is = order(a, b);
  switch (operation) {
    case Operation::equal:
      return is == 0;
    case Operation::unequal:
      return is != 0;
    case Operation::unequal_of_same_type:
      return a.index() == b.index() && is != 0;
    case Operation::less:
      return is < 0;
    case Operation::at_most:
      return is <= 0;
    case Operation::more:
      return is > 0;
    default:
      return is >= 0;
  }
}

bool is_whole(Number number) {
  return std::trunc(number) == number;
}

// Fractions are rounded as those of headers and constants are: 9.99 + 0.01 = 10.
Value rounded(Number number) {
  return is_whole(number) ? number : static_cast<double>(number);
}

Value calculate(Operation operation, const Value& a, const Value& b) {
  const auto* left = std::get_if<Number>(&a);
  const auto* right = std::get_if<Number>(&b);
  if (left == nullptr || right == nullptr) return Null{};
  switch (operation) {
    case Operation::add:
      return rounded(*left + *right);
    case Operation::subtract:
      return rounded(*left - *right);
    case Operation::multiply:
      return rounded(*left * *right);
    case Operation::divide:
      return *right != 0 ? rounded(*left / *right) : Null{};
    default:
      if (*right == 0 || !is_whole(*left) || !is_whole(*right)) return Null{};
      return std::fmod(*left, *right);
  }
}

Value minus(const Value& value) {
  const auto* number = std::get_if<Number>(&value);
  return number != nullptr ? Value(-*number) : Value(Null{});
}

Value like(const Value& value, const LikePattern& pattern) {
  const auto* text = std::get_if<std::string_view>(&value);
  return text != nullptr ? Value(pattern.matches(*text)) : Value(Null{});
}

bool has_affix(Operation operation, const Value& value, std::string_view affix) {
  const auto* text = std::get_if<std::string_view>(&value);
  if (text == nullptr) return false;
  return operation == Operation::starts_with ? text->starts_with(affix) : text->ends_with(affix);
}

void combine(Operation operation, Stack& stack) {
  const Value last = take(stack);
  Value& before = stack.back();
  switch (operation) {
    case Operation::both:
      before = both(before, last);
      break;
    case Operation::either:
      before = either(before, last);
      break;
    case Operation::between: {
      const Value lowest = take(stack);
      Value& value = stack.back();
      value = both(compare(Operation::at_least, value, lowest),
                   compare(Operation::at_most, value, last));
      break;
    }
    case Operation::or_equal:
      before = either(before, compare(Operation::equal, stack[stack.size() - 2], last));
      break;
    case Operation::starts_with:
    case Operation::ends_with:
      before = has_affix(operation, before, std::get<std::string_view>(last));
      break;
    case Operation::end_list:
      before = last;
      break;
    default:
      before = operation < Operation::add ? compare(operation, before, last)
                                          : calculate(operation, before, last);
  }
}

}  // namespace

void Program::emit_constant(Value value) {
  if (auto* text = std::get_if<std::string_view>(&value)) *text = texts.emplace_back(*text);
  emit(Operation::constant, constants.size());
  constants.push_back(value);
}

bool Program::is_true(const Candidate& message) const {
  Amqp10Fields::Texts converted;
  const MessageFields::Values values = amqp10_fields.size() == 0
                                           ? fields.read(message.properties)
                                           : amqp10_fields.read(message, converted);
  Stack stack;
  for (const Step& step : steps) {
    switch (step.operation) {
      case Operation::constant:
        stack.push_back(constants[step.operand]);
        break;
      case Operation::field:
        stack.push_back(values[step.operand]);
        break;
      case Operation::now:
        stack.emplace_back(Number(message.now_ms));
        break;
      case Operation::negate: {
        const auto is = truth(stack.back());
        stack.back() = is ? Value(!*is) : Value(Null{});
        break;
      }
      case Operation::minus:
        stack.back() = minus(stack.back());
        break;
      case Operation::is_null:
        stack.back() = is_null(stack.back());
        break;
      case Operation::like:
        stack.back() = like(stack.back(), patterns[step.operand]);
        break;
      default:
        combine(step.operation, stack);
    }
  }
  return truth(stack.back()).value_or(false);
}

}  // namespace warren::selector
