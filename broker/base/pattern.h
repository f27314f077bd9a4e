// Pattern: a regular expression of a user's, as permissions, policies and listings have them, that
// is searched for in a name. Perl's syntax, by the library that RabbitMQ has too:
// "^(?!amq\.)" works. Immutable: any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace warren {

class Pattern {
 public:
  // Finds everything, like ".*".
  Pattern();
  // Error: 406, with the library's words for what is wrong with the expression. It may have 4096
  // octets.
  static Result<Pattern> compile(std::string_view expression);

  // The same; one that cannot be read is found in no name.
  static Pattern compile_or_nothing(std::string_view expression);

  // An expression that finds just this text.
  static std::string quote(std::string_view text);

  // False also where the search would take too long: it gives up after about a millisecond's steps,
  // the same number on every node.
  bool found_in(std::string_view name) const;
  // found_in() for many names: it keeps the room that a search takes. One thread at a time, for all
  // its copies.
  std::function<bool(std::string_view)> searcher() const;
  bool finds_all() const { return compiled_ == nullptr; }
  const std::string& text() const { return text_; }

 private:
  struct Compiled;

  std::string text_;
  std::shared_ptr<const Compiled> compiled_;  // null: found in every name
};

}  // namespace warren
