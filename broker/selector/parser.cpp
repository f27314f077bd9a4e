#include "broker/selector/parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

namespace warren::selector {

namespace {

// Each goes over its whole header, which may be long.
constexpr std::size_t like_limit = 16;

constexpr std::array<std::string_view, 11> keywords{
    "AND", "OR", "NOT", "BETWEEN", "IN", "LIKE", "ESCAPE", "IS", "NULL", "TRUE", "FALSE"};

constexpr std::array<std::pair<std::string_view, Operation>, 7> comparisons{
    {{"=", Operation::equal},
     {"<>", Operation::unequal},
     {"!=", Operation::unequal},
     {"<", Operation::less},
     {"<=", Operation::at_most},
     {">", Operation::more},
     {">=", Operation::at_least}}};
constexpr std::array<std::pair<std::string_view, Operation>, 2> of_sums{
    {{"+", Operation::add}, {"-", Operation::subtract}}};
constexpr std::array<std::pair<std::string_view, Operation>, 3> of_products{
    {{"*", Operation::multiply}, {"/", Operation::divide}, {"%", Operation::remainder}}};

// Of UTF-8.
std::size_t characters_in(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

// "character 5", as people count; or "the end".
std::string place(std::string_view text, std::size_t at) {
  if (at >= text.size()) return "the end";
  return fmt::format("character {}", characters_in(text.substr(0, at)) + 1);
}

class Parser {
 public:
  Parser(std::string_view text, Dialect dialect, Program& program)
      : text_(text), dialect_(dialect), tokens_(text, dialect), program_(program) {
    advance();
  }

  std::optional<Error> run() {
    truth_of(&Parser::condition);
    if (now_.kind != TokenKind::end) expected("AND, OR or the end");
    return std::move(error_);
  }

 private:
  // What can be said of a part before there is a message. A header may be anything.
  enum class Kind : std::uint8_t { condition, value, header };

  // --- Tokens. After an error nothing but the end comes.
  void advance() {
    if (error_) return;
    now_ = tokens_.next();
    if (now_.kind == TokenKind::fault) fail(now_.at, now_.text);
  }
  bool take_word(std::string_view keyword) {
    const bool is = now_.is_word(keyword);
    if (is) advance();
    return is;
  }
  bool take_sign(std::string_view sign) {
    const bool is = now_.is_sign(sign);
    if (is) advance();
    return is;
  }
  template <typename Signs>
  std::optional<Operation> take_operator(const Signs& signs) {
    for (const auto& [sign, operation] : signs)
      if (take_sign(sign)) return operation;
    return std::nullopt;
  }

  // --- Errors: the first one counts.
  void fail(std::size_t at, std::string_view what) {
    if (!error_)
      error_ =
          Error{ReplyCode::precondition_failed, fmt::format("{} at {}", what, place(text_, at))};
    now_ = {TokenKind::end, text_.size()};
  }
  void expected(std::string_view what) { fail(now_.at, fmt::format("expected {}", what)); }

  // --- The grammar, from the top.
  Kind condition() { return joined("OR", Operation::either, &Parser::conjunction); }
  Kind conjunction() { return joined("AND", Operation::both, &Parser::negation); }
  Kind joined(std::string_view keyword, Operation operation, Kind (Parser::*part)());
  Kind truth_of(Kind (Parser::*part)());
  Kind negation();
  Kind predicate();
  void range();
  void list();
  void pattern();
  Kind sum();
  Kind product();
  Kind factor();
  Kind operand();
  Kind parentheses();
  void field();
  void function(const Token& name);
  // These return the field's index, or any number after an error.
  std::size_t amqp091_field(const Token& name);
  std::size_t amqp10_field(const Token& name);
  std::size_t jms_field(const Token& name);

  std::string_view text_;
  Dialect dialect_;
  Tokens tokens_;
  Token now_;
  Program& program_;
  std::optional<Error> error_;
  std::size_t depth_ = 0;
};

// What stands alone may be a value: "(weight + 1) > 5".
Parser::Kind Parser::joined(std::string_view keyword, Operation operation, Kind (Parser::*part)()) {
  const std::size_t at = now_.at;
  const Kind first = (this->*part)();
  if (!now_.is_word(keyword)) return first;
  if (first == Kind::value) fail(at, "expected a condition");
  while (take_word(keyword)) {
    truth_of(part);
    program_.emit(operation);
  }
  return Kind::condition;
}

Parser::Kind Parser::truth_of(Kind (Parser::*part)()) {
  const std::size_t at = now_.at;
  if ((this->*part)() == Kind::value) fail(at, "expected a condition");
  return Kind::condition;
}

Parser::Kind Parser::negation() {
  std::size_t times = 0;
  while (take_word("NOT"))
    ++times;
  if (times == 0) return predicate();
  truth_of(&Parser::predicate);
  for (; times > 0; --times)
    program_.emit(Operation::negate);
  return Kind::condition;
}

Parser::Kind Parser::predicate() {
  const Kind kind = sum();
  if (const auto comparison = take_operator(comparisons)) {
    sum();
    const bool needs_same_type = dialect_ == Dialect::jms && *comparison == Operation::unequal;
    program_.emit(needs_same_type ? Operation::unequal_of_same_type : *comparison);
    return Kind::condition;
  }
  const bool is = take_word("IS");
  const bool negated = take_word("NOT");
  if (is) {
    if (!take_word("NULL")) expected("NULL");
    program_.emit(Operation::is_null);
  } else if (take_word("BETWEEN")) {
    range();
  } else if (take_word("IN")) {
    list();
  } else if (take_word("LIKE")) {
    pattern();
  } else {
    if (negated) expected("BETWEEN, IN or LIKE");
    return kind;
  }
  if (negated) program_.emit(Operation::negate);
  return Kind::condition;
}

void Parser::range() {
  sum();
  if (!take_word("AND")) expected("AND");
  sum();
  program_.emit(Operation::between);
}

void Parser::list() {
  if (!take_sign("(")) expected("'('");
  program_.emit_constant(false);
  do {
    sum();
    program_.emit(Operation::or_equal);
  } while (take_sign(","));
  if (!take_sign(")")) expected("',' or ')'");
  program_.emit(Operation::end_list);
}

void Parser::pattern() {
  const Token pattern = now_;
  if (pattern.kind != TokenKind::text) return expected("a pattern in single quotes");
  advance();
  std::string escape;
  if (take_word("ESCAPE")) {
    escape = now_.text;
    if (now_.kind != TokenKind::text || characters_in(escape) != 1)
      return expected("one character in single quotes");
    advance();
  }
  if (pattern.text.size() > LikePattern::limit)
    return fail(pattern.at, fmt::format("a pattern of more than {} bytes", LikePattern::limit));
  auto made = LikePattern::of(pattern.text, escape);
  if (!made) return fail(pattern.at, "nothing follows the escape character of the pattern");
  if (program_.patterns.size() == like_limit)
    return fail(pattern.at, fmt::format("more than {} patterns", like_limit));
  program_.emit(Operation::like, program_.patterns.size());
  program_.patterns.push_back(*std::move(made));
}

Parser::Kind Parser::sum() {
  Kind kind = product();
  while (const auto operation = take_operator(of_sums)) {
    product();
    program_.emit(*operation);
    kind = Kind::value;
  }
  return kind;
}

Parser::Kind Parser::product() {
  Kind kind = factor();
  while (const auto operation = take_operator(of_products)) {
    factor();
    program_.emit(*operation);
    kind = Kind::value;
  }
  return kind;
}

Parser::Kind Parser::factor() {
  std::size_t minuses = 0;
  bool has_sign = false;
  while (const auto sign = take_operator(of_sums)) {
    has_sign = true;
    minuses += *sign == Operation::subtract ? 1 : 0;
  }
  const Kind kind = operand();
  for (; minuses > 0; --minuses)
    program_.emit(Operation::minus);
  return has_sign ? Kind::value : kind;
}

Parser::Kind Parser::operand() {
  if (now_.is_sign("(")) return parentheses();
  if (now_.kind == TokenKind::number) {
    program_.emit_constant(now_.number);
    advance();
    return Kind::value;
  }
  if (now_.kind == TokenKind::text) {
    program_.emit_constant(std::string_view(now_.text));
    advance();
    return Kind::value;
  }
  if (now_.is_word("TRUE") || now_.is_word("FALSE")) {
    program_.emit_constant(now_.is_word("TRUE"));
    advance();
    return Kind::condition;
  }
  const bool is_keyword =
      std::ranges::any_of(keywords, [this](auto keyword) { return now_.is_word(keyword); });
  if (is_keyword || (now_.kind != TokenKind::word && now_.kind != TokenKind::name))
    expected("a header, a property or a constant");
  else
    field();
  return Kind::header;
}

Parser::Kind Parser::parentheses() {
  if (depth_ == depth_limit)
    fail(now_.at, fmt::format("more than {} nested parentheses", depth_limit));
  advance();
  ++depth_;
  const Kind kind = condition();
  --depth_;
  if (!take_sign(")")) expected("')'");
  return kind;
}

void Parser::field() {
  const Token name = now_;
  advance();
  if (dialect_ == Dialect::amqp10 && take_sign("(")) return function(name);
  const std::size_t index = dialect_ == Dialect::amqp091  ? amqp091_field(name)
                            : dialect_ == Dialect::amqp10 ? amqp10_field(name)
                                                          : jms_field(name);
  if (program_.fields.size() + program_.amqp10_fields.size() > MessageFields::limit)
    fail(name.at, fmt::format("more than {} headers and properties", MessageFields::limit));
  program_.emit(Operation::field, index);
}

void Parser::function(const Token& name) {
  if (!name.is_word("UTC")) return fail(name.at, "unknown function");
  if (!take_sign(")")) return expected("')'");
  program_.emit(Operation::now);
}

std::size_t Parser::amqp091_field(const Token& name) {
  if (name.kind != TokenKind::word || !now_.is_sign("."))
    return program_.fields.add_header(name.text);
  if (name.text != "properties" && name.text != "p")
    fail(name.at, "expected 'properties.', or a header's name in double quotes,");
  advance();
  const auto property = MessageFields::property_of(now_.text);
  if (!property) expected("the name of a property");
  advance();
  return property ? program_.fields.add_property(*property) : 0;
}

std::size_t Parser::amqp10_field(const Token& name) {
  Amqp10Fields& fields = program_.amqp10_fields;
  if (name.kind != TokenKind::word || !take_sign("."))
    return fields.add_application_property(name.text);
  std::optional<std::size_t> index;
  if (name.text == "application_properties" || name.text == "a")
    index = fields.add_application_property(now_.text);
  else if (name.text == "properties" || name.text == "p")
    index = fields.add(Amqp10Fields::Section::properties, now_.text);
  else if (name.text == "header" || name.text == "h")
    index = fields.add(Amqp10Fields::Section::header, now_.text);
  else
    fail(name.at, "expected 'header.', 'properties.' or 'application_properties.'");
  if (!index || (now_.kind != TokenKind::word && now_.kind != TokenKind::name))
    expected("the name of a supported field");
  advance();
  return index.value_or(0);
}

std::size_t Parser::jms_field(const Token& name) {
  // Treating these as absent application properties would select the wrong messages.
  constexpr std::array<std::string_view, 5> unsupported{
      "JMSDeliveryTime", "JMSDestination", "JMSRedelivered", "JMSReplyTo", "JMSXDeliveryCount"};
  if (std::ranges::count(unsupported, std::string_view(name.text)) != 0)
    fail(name.at, fmt::format("{} is not supported", name.text));
  const auto index = program_.amqp10_fields.add(Amqp10Fields::Section::jms, name.text);
  return index ? *index : program_.amqp10_fields.add_application_property(name.text);
}

}  // namespace

Result<void> parse(std::string_view text, Dialect dialect, Program& program) {
  if (std::optional<Error> error = Parser(text, dialect, program).run())
    return std::unexpected(*std::move(error));
  return {};
}

}  // namespace warren::selector
