// Term: a parsed Erlang term, the syntax of advanced.config and enabled_plugins. Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace warren::config {

struct Term {
  enum class Kind : std::uint8_t {
    word,  // an atom or a number
    text,  // a string or a binary
    list,  // a map too, as a list of pairs
    tuple,
  };
  Kind kind = Kind::word;
  std::string text;
  std::vector<Term> items;
  std::size_t line = 0;

  bool is_scalar() const { return kind == Kind::word || kind == Kind::text; }
  bool is_pair() const { return kind == Kind::tuple && items.size() == 2; }
  // {name, value}
  bool is_property() const { return is_pair() && items[0].kind == Kind::word; }
};

struct TermError {
  std::size_t line = 0;
  std::string text;
};

// Parses a whole file: one list followed by a full stop. A file with only comments yields an empty
// list.
std::expected<Term, TermError> parse_term_file(std::string_view text);
// Parses the term at the start of `text`, and removes it from `text`.
std::expected<Term, TermError> take_term(std::string_view& text);
// Writes a term on one line, so that take_term() reads the same term.
std::string format_term(const Term& term);

}  // namespace warren::config
