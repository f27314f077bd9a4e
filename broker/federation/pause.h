// Pause: which links of an upstream are paused. A pure value: any thread.
//
// The upstream's key `paused` has one of these forms:
//   true                               all links
//   [ID, ...]                          the links that an import added beside running ones
//   {"except": [ID, ...], "imports": N}   all other links, while N imports may add some
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <set>
#include <string>

namespace warren::federation {

class Pause {
 public:
  using Ids = std::set<std::string>;  // of LinkSpec::id()

  // `upstream` is the value of the parameter.
  explicit Pause(const boost::json::value& upstream);
  // `paused` is the value of the key, or null.
  static bool is_valid(const boost::json::value& paused);

  bool is_set() const { return is_inverted_ || !ids_.empty(); }
  bool covers_all() const { return is_inverted_ && imports_ == 0; }
  bool covers(const std::string& id) const { return ids_.contains(id) != is_inverted_; }

  // `links` are all links that the upstream has at that moment. Between the two calls, every link
  // that appears is paused, and it stays paused afterwards. If an import is interrupted, later
  // links are paused too, until the upstream is resumed.
  void begin_import(const Ids& links);
  void end_import(const Ids& links);

  // Returns the upstream with this pause.
  boost::json::value applied_to(boost::json::value upstream) const;

 private:
  Ids ids_;
  bool is_inverted_ = false;  // `ids_` are the links that are not paused
  std::uint64_t imports_ = 0;
};

}  // namespace warren::federation
