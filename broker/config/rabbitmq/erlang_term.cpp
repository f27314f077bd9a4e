#include "broker/config/rabbitmq/erlang_term.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace warren::config {

namespace {

constexpr int max_term_depth = 64;  // bounds the stack
// Two bytes of text can become a term and a setting, which take about 1 kB together.
constexpr std::size_t max_terms = 50'000;
// Erlang's own limit. An atom becomes part of the key of every setting below it.
constexpr std::size_t max_atom_bytes = 255;

using Kind = Term::Kind;
using Read = std::expected<Term, TermError>;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

char unescaped_character(char c) {
  constexpr std::string_view letters = "ntrs";
  return letters.contains(c) ? "\n\t\r "[letters.find(c)] : c;
}

class TermReader {
 public:
  explicit TermReader(std::string_view text) : rest_(text) {}

  Read term(int depth) {
    skip_blanks();
    if (depth == max_term_depth)
      return std::unexpected(TermError{
          line_, "values are nested more than " + std::to_string(max_term_depth) + " levels deep"});
    if (++terms_ > max_terms) return expected("at most " + std::to_string(max_terms) + " values");
    if (take("[")) return items(Kind::list, "]", depth);
    if (take("{")) return items(Kind::tuple, "}", depth);
    if (take("#{")) return map(depth);
    if (take("<<")) return binary(depth);
    if (rest_.starts_with('"')) return quoted();
    take("fun ");  // in "fun module:name/2", only the name matters
    Read atom = rest_.starts_with('\'') ? quoted() : word();
    if (atom && atom->text.size() > max_atom_bytes)
      return std::unexpected(TermError{atom->line, "an atom is longer than Erlang allows"});
    return atom;
  }

  bool take(std::string_view token) {
    skip_blanks();
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  bool at_end() {
    skip_blanks();
    return rest_.empty();
  }

  // Shows only one character of the input, because more could reveal a password.
  std::unexpected<TermError> expected(const std::string& what) const {
    const std::string found = rest_.empty()         ? "the end"
                              : rest_.front() > ' ' ? std::string{'\'', rest_.front(), '\''}
                                                    : "another character";
    return std::unexpected(TermError{line_, "expected " + what + ", but found " + found});
  }

  std::string_view rest() const { return rest_; }

 private:
  char next() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    if (c == '\n') ++line_;
    return c;
  }

  void skip_blanks() {
    while (!rest_.empty()) {
      if (rest_.starts_with('%'))
        rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      else if (std::isspace(static_cast<unsigned char>(rest_.front())))
        next();
      else
        return;
    }
  }

  // Calls `item` for each element up to `closing`.
  Read sequence(Kind kind, const std::string& closing, auto item) {
    Term all{kind, {}, {}, line_};
    if (take(closing)) return all;
    do {
      Read one = item();
      if (!one) return one;
      all.items.push_back(*std::move(one));
    } while (take(","));
    if (!take(closing)) return expected("',' or '" + closing + "'");
    return all;
  }

  Read items(Kind kind, const std::string& closing, int depth);
  Read map(int depth);
  Read binary(int depth);

  // Adjacent strings are concatenated.
  Read quoted() {
    const char quote = rest_.front();
    Term all{quote == '"' ? Kind::text : Kind::word, {}, {}, line_};
    while (take({&quote, 1})) {
      while (!rest_.empty() && rest_.front() != quote) {
        const char c = next();
        all.text += c == '\\' && !rest_.empty() ? unescaped_character(next()) : c;
      }
      if (rest_.empty()) return std::unexpected(TermError{all.line, "a quote is never closed"});
      next();
    }
    return all;
  }

  Read word() {
    Term all{Kind::word, {}, {}, line_};
    const bool is_number = !rest_.empty() && is_digit(rest_.front());
    while (!rest_.empty()) {
      const char c = rest_.front();
      const bool is_point = is_number && c == '.' && rest_.size() > 1 && is_digit(rest_[1]);
      if (!std::isalnum(static_cast<unsigned char>(c)) && !is_point &&
          !std::string_view("_@#-:/").contains(c))
        break;
      next();
      if (!is_number || c != '_') all.text += c;
    }
    if (all.text.empty()) return expected("a value");
    return all;
  }

  std::string_view rest_;
  std::size_t line_ = 1;
  std::size_t terms_ = 0;
};

Read TermReader::items(Kind kind, const std::string& closing, int depth) {
  return sequence(kind, closing, [&] { return term(depth + 1); });
}

Read TermReader::map(int depth) {
  return sequence(Kind::list, "}", [&]() -> Read {
    Read key = term(depth + 1);
    if (!key) return key;
    if (!take("=>")) return expected("'=>'");
    Read value = term(depth + 1);
    if (!value) return value;
    Term pair{Kind::tuple, {}, {}, key->line};
    pair.items.push_back(*std::move(key));
    pair.items.push_back(*std::move(value));
    return pair;
  });
}

Read TermReader::binary(int depth) {
  Read all = sequence(Kind::text, ">>", [&]() -> Read {
    skip_blanks();
    if (!rest_.starts_with('"')) return expected("a text in double quotes");
    Read part = term(depth + 1);
    take("/utf8");
    return part;
  });
  if (!all) return all;
  for (const Term& part : std::exchange(all->items, {}))
    all->text += part.text;
  return all;
}

}  // namespace

Read parse_term_file(std::string_view text) {
  TermReader reader(text);
  if (reader.at_end()) return Term{Kind::list, {}, {}, 1};
  if (!reader.rest().starts_with('[')) return reader.expected("'['");
  Read list = reader.term(0);
  if (!list) return list;
  if (!reader.take(".")) return reader.expected("a full stop");
  if (!reader.at_end()) return reader.expected("nothing after the full stop");
  return list;
}

Read take_term(std::string_view& text) {
  TermReader reader(text);
  Read term = reader.term(0);
  text = reader.rest();
  return term;
}

std::string format_term(const Term& term) {
  std::string text;
  for (const Term& item : term.items)
    text += (text.empty() ? "" : ", ") + format_term(item);
  if (!term.is_scalar()) return term.kind == Kind::list ? "[" + text + "]" : "{" + text + "}";
  const bool is_plain = term.text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == text.npos;
  if (term.kind == Kind::word && is_plain && !term.text.empty()) return term.text;
  const char quote = term.kind == Kind::word ? '\'' : '"';
  for (const char c : term.text) {
    if (c == quote || c == '\\' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return quote + text + quote;
}

}  // namespace warren::config
