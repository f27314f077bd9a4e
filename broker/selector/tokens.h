// Tokens: the words, constants and signs of an expression, one after the other. Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/selector/value.h"

namespace warren::selector {

enum class Dialect : std::uint8_t {
  amqp091,  // x-filter
  amqp10,   // double quotes enclose strings, and 0x begins a binary constant
  jms,      // numbers are written as in Java
};

enum class TokenKind : std::uint8_t {
  end,
  word,    // a keyword or a name
  name,    // a name in quotes or brackets, whatever its characters
  text,    // 'a string', or a binary constant
  number,  // without a sign
  sign,    // an operator, a parenthesis, a comma or a dot
  fault,
};

struct Token {
  TokenKind kind = TokenKind::end;
  std::size_t at = 0;  // where it begins
  std::string text;    // without its quotes; of a fault: what is wrong
  Number number = 0;

  // Keywords are the same in capitals and not.
  bool is_word(std::string_view keyword) const;
  bool is_sign(std::string_view sign) const { return kind == TokenKind::sign && text == sign; }
};

class Tokens {
 public:
  // `octets` must outlive it.
  Tokens(std::string_view octets, Dialect dialect) : octets_(octets), dialect_(dialect) {}

  // After the last one, or a fault, the end comes again and again.
  Token next();

 private:
  Token fault(std::size_t at, std::string_view what);
  Token quoted(TokenKind kind, char end);
  Token number();
  Token java_number();
  Token binary();
  Token word();
  char take_suffix(std::string_view letters);

  std::string_view octets_;
  Dialect dialect_;
  std::size_t at_ = 0;
};

}  // namespace warren::selector
