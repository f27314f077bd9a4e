// Sieve: decides which of the source's definitions still go to a destination that has clients. Its
// operator may have changed or deleted what the move brought, and the source's copy must not undo
// that. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/shovel/json_fields.h"

namespace warren::shovel {

// The same for two entries that define the same thing, whatever its values.
std::string identity_of(std::string_view kind, const json::value& entry);
// "of the policies, 'p' in vhost '/'"
std::string title_of(std::string_view kind, const json::value& entry);

class Sieve {
 public:
  struct Sifted {
    json::object filling;  // of the vhosts that are not live
    json::object late;     // of those that are, and new
    std::vector<std::string> complaints;
  };

  // `source`: movable(). `destination`: its export; it is not read while no vhost is `live`.
  Sifted sift(const json::object& source, const json::value& destination,
              const std::set<std::string>& live);

 private:
  std::map<std::string, json::value> seen_;  // at the source, by identity. Empty: it never looked
};

}  // namespace warren::shovel
