#include "broker/shovel/claim.h"

#include <boost/json/serialize.hpp>

#include "broker/shovel/json_fields.h"
#include "broker/shovel/uri.h"

namespace warren::shovel {

std::string Claim::name_of(std::string_view vhost, std::string_view shovel) {
  return fmt::format("{}{}/{}", prefix, escaped(vhost), shovel);
}

Claim Claim::read(std::string_view text) {
  const json::value given = parsed(text);
  const json::object* status = member(given, "status").if_object();
  return {text_at(given, "node"), count_at(given, "life").value_or(0), flag_at(given, "restart"),
          status != nullptr ? *status : json::object()};
}

std::string Claim::text() const {
  return json::serialize(
      json::object{{"node", node}, {"life", life}, {"restart", restart}, {"status", status}});
}

}  // namespace warren::shovel
