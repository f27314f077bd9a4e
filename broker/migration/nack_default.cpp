#include "broker/migration/nack_default.h"

#include <fmt/format.h>

#include <set>

#include "broker/base/counted_nacks.h"

namespace warren::migration {

std::vector<std::string> vhosts_that_counted_nacks(const BrokerInventory& source,
                                                   const BrokerInventory& destination,
                                                   std::vector<std::string> vhosts) {
  if (text_at(source.overview, "product_name") == "Warren" ||
      !rabbitmq_counts_nacks(text_at(source.overview, "rabbitmq_version")))
    return {};
  std::set<std::string> parameters;
  for (const BrokerInventory* broker : {&source, &destination})
    for (const json::value& parameter : items_of(member(broker->definitions, "global_parameters")))
      parameters.insert(text_at(parameter, "name"));
  std::erase_if(vhosts, [&](const std::string& vhost) {
    return parameters.contains(counts_nacks_parameter(vhost));
  });
  return vhosts;
}

Outcome<std::string> count_nacks_in(const Api& destination,
                                    const std::vector<std::string>& vhosts) {
  for (const std::string& vhost : vhosts) {
    const std::string path = "global-parameters/" + escaped(counts_nacks_parameter(vhost));
    if (auto stored = destination.put(path, json::object{{"value", true}}); !stored)
      return std::unexpected(stored.error());
  }
  return fmt::format(
      "As at the source, basic.nack counts towards delivery limits: the global parameter '{}' is "
      "set{}.",
      counts_nacks_parameter(vhosts.front()),
      vhosts.size() == 1 ? "" : ", and likewise for " + quantity(vhosts.size() - 1, "other vhost"));
}

}  // namespace warren::migration
