#include "broker/catalog/topics/forwarding_index.h"

#include <algorithm>
#include <string_view>

#include "broker/base/check.h"
#include "broker/catalog/arguments.h"

namespace warren::catalog {

void ForwardingIndex::add(const ExchangeInfo& source) {
  if (const Argument* target = find_argument(source.arguments, "alternate-exchange"))
    sources_[{source.vhost, target->value}].insert(source.name);
}

void ForwardingIndex::add(const QueueInfo& source) {
  if (const Argument* target = find_argument(source.arguments, "x-dead-letter-exchange"))
    sources_[{source.vhost, target->value}].insert(source.name);
}

void ForwardingIndex::remove(const ExchangeInfo& source) {
  if (const Argument* target = find_argument(source.arguments, "alternate-exchange"))
    erase(source.vhost, target->value, source.name);
}

void ForwardingIndex::remove(const QueueInfo& source) {
  if (const Argument* target = find_argument(source.arguments, "x-dead-letter-exchange"))
    erase(source.vhost, target->value, source.name);
}

void ForwardingIndex::erase(const std::string& vhost, const std::string& target,
                            const std::string& source) {
  const auto found = sources_.find({vhost, target});
  CHECK(found != sources_.end() && found->second.contains(source), "{} is not indexed", source);
  found->second.erase(found->second.find(source));
  if (found->second.empty()) sources_.erase(found);
}

bool ForwardingIndex::has_only(const std::string& vhost, const std::string& target,
                               std::span<const std::string> names) const {
  const auto found = sources_.find({vhost, target});
  if (found == sources_.end()) return true;
  const std::set<std::string_view> known(names.begin(), names.end());
  return std::ranges::all_of(found->second,
                             [&](const std::string& source) { return known.contains(source); });
}

}  // namespace warren::catalog
