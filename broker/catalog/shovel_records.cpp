#include "broker/catalog/shovel_records.h"

#include <charconv>
#include <cstddef>
#include <string>

namespace warren::catalog {

bool is_record_of_existing_shovel(const ParameterBook& parameters, std::string_view name) {
  constexpr std::string_view position = "stream-position/", claim = "shovel/";
  if (name.starts_with(position)) name.remove_prefix(position.size());
  const std::size_t slash = name.find('/', claim.size());
  if (!name.starts_with(claim) || slash == name.npos) return false;
  std::string vhost;  // it is percent-encoded in the name
  for (std::size_t at = claim.size(); at < slash; ++at) {
    auto byte = static_cast<unsigned char>(name[at]);
    if (byte == '%' && at + 2 < slash) {
      std::from_chars(&name[at + 1], &name[at + 3], byte, 16);
      at += 2;
    }
    vhost += static_cast<char>(byte);
  }
  return parameters.find({vhost, "shovel", name.substr(slash + 1)}) != nullptr;
}

}  // namespace warren::catalog
