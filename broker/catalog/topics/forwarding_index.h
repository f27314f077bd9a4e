// ForwardingIndex: the exchanges and queues whose arguments name an alternate or dead-letter
// exchange, by that exchange. It is derived from the catalog's tables. Pure.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "broker/catalog/definitions.h"

namespace warren::catalog {

class ForwardingIndex {
 public:
  void add(const ExchangeInfo& source);
  void add(const QueueInfo& source);
  // REQUIRES: it was added.
  void remove(const ExchangeInfo& source);
  void remove(const QueueInfo& source);

  // True if all that forward to `target` have one of the names.
  bool has_only(const std::string& vhost, const std::string& target,
                std::span<const std::string> names) const;

 private:
  void erase(const std::string& vhost, const std::string& target, const std::string& source);

  // By vhost and target. An exchange and a queue may have the same name.
  std::map<std::pair<std::string, std::string>, std::multiset<std::string>> sources_;
};

}  // namespace warren::catalog
