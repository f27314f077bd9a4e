#include "broker/selector/tokens.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <system_error>

namespace warren::selector {

namespace {

char capital(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// All that is not ASCII counts as letters.
bool begins_word(char c) {
  return (capital(c) >= 'A' && capital(c) <= 'Z') || c == '_' || c == '$' || (c & 0x80) != 0;
}

bool is_space(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

bool has_hex_prefix(std::string_view text) {
  return text.starts_with("0x") || text.starts_with("0X");
}

// Returns nullopt unless `digits` are pairs of hexadecimal digits.
std::optional<std::string> bytes_of_hex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !digits.empty(); digits.remove_prefix(2)) {
    std::uint8_t byte = 0;
    const char* end = digits.data() + 2;
    if (std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace

bool Token::is_word(std::string_view keyword) const {
  return kind == TokenKind::word && std::ranges::equal(text, keyword, {}, capital);
}

Token Tokens::fault(std::size_t at, std::string_view what) {
  at_ = octets_.size();
  return {TokenKind::fault, at, std::string(what)};
}

// A quote within is written twice.
Token Tokens::quoted(TokenKind kind, char end) {
  Token token{kind, at_++};
  while (at_ < octets_.size()) {
    const char c = octets_[at_++];
    if (c == end && (at_ == octets_.size() || octets_[at_] != end)) return token;
    if (c == end) ++at_;
    token.text += c;
  }
  return fault(token.at, kind == TokenKind::text ? "unclosed string" : "unclosed name");
}

Token Tokens::number() {
  Token token{TokenKind::number, at_};
  const char* begin = octets_.data() + at_;
  const char* end = octets_.data() + octets_.size();
  double real = 0;
  const auto [real_end, out_of_range] = std::from_chars(begin, end, real);
  if (out_of_range != std::errc()) return fault(at_, "number out of range");
  std::uint64_t whole = 0;
  const auto [whole_end, too_long] = std::from_chars(begin, end, whole);
  token.number = too_long == std::errc() && whole_end == real_end ? Number(whole) : Number(real);
  at_ += static_cast<std::size_t>(real_end - begin);
  return token;
}

// Returns the letter in upper case, or 0 if none of `letters` follows.
char Tokens::take_suffix(std::string_view letters) {
  if (at_ == octets_.size() || !letters.contains(capital(octets_[at_]))) return 0;
  return capital(octets_[at_++]);
}

// Also 0x1F, 017, 5L, 1.5F and 1.5D.
Token Tokens::java_number() {
  const std::string_view rest = octets_.substr(at_);
  const bool is_hex = has_hex_prefix(rest);
  const std::size_t digits = std::min(rest.find_first_not_of("0123456789"), rest.size());
  const bool is_real = rest.substr(digits, 1).find_first_of(".eEfFdD") == 0;
  if (is_real) {
    Token token = number();
    if (take_suffix("FD") != 'F') return token;
    if (token.number > std::numeric_limits<float>::max())
      return fault(token.at, "number out of range");
    token.number = static_cast<float>(token.number);
    return token;
  }
  const int base = is_hex ? 16 : rest.starts_with('0') ? 8 : 10;
  std::uint64_t whole = 0;
  const auto [end, error] =
      std::from_chars(rest.data() + (is_hex ? 2 : 0), rest.data() + rest.size(), whole, base);
  if (error != std::errc()) return fault(at_, "invalid number");
  Token token{TokenKind::number, at_, "", Number(whole)};
  at_ += static_cast<std::size_t>(end - rest.data());
  take_suffix("L");
  return token;
}

Token Tokens::binary() {
  const Token token = word();
  const auto bytes = bytes_of_hex(std::string_view(token.text).substr(2));
  if (!bytes || bytes->empty()) return fault(token.at, "expected pairs of hexadecimal digits");
  return {TokenKind::text, token.at, *bytes};
}

Token Tokens::word() {
  Token token{TokenKind::word, at_};
  while (at_ < octets_.size() && (begins_word(octets_[at_]) || is_digit(octets_[at_])))
    token.text += octets_[at_++];
  return token;
}

Token Tokens::next() {
  while (at_ < octets_.size() && is_space(octets_[at_]))
    ++at_;
  const std::string_view rest = octets_.substr(at_);
  if (rest.empty()) return {TokenKind::end, at_};
  const char first = rest.front();
  if (first == '\'') return quoted(TokenKind::text, '\'');
  if (first == '"')
    return quoted(dialect_ == Dialect::amqp10 ? TokenKind::text : TokenKind::name, '"');
  if (first == '[') return quoted(TokenKind::name, ']');
  if (dialect_ == Dialect::amqp10 && has_hex_prefix(rest)) return binary();
  if (is_digit(first) || (first == '.' && rest.size() > 1 && is_digit(rest[1])))
    return dialect_ == Dialect::jms ? java_number() : number();
  if (begins_word(first)) return word();
  for (const std::string_view sign :
       {"<>", "!=", "<=", ">=", "=", "<", ">", "+", "-", "*", "/", "%", "(", ")", ",", "."})
    if (rest.starts_with(sign)) {
      const std::size_t at = at_;
      at_ += sign.size();
      return {TokenKind::sign, at, std::string(sign)};
    }
  return fault(at_, "unknown sign");
}

}  // namespace warren::selector
