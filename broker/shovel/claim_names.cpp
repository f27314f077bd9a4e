#include "broker/shovel/claim_names.h"

#include <fmt/format.h>

#include "broker/amqp_client/uri.h"

namespace warren::shovel {

std::string claim_name(std::string_view vhost, std::string_view shovel) {
  return fmt::format("{}{}/{}", claim_prefix, amqp_client::escaped(vhost), shovel);
}

std::string static_claim_name(std::string_view node, std::string_view shovel) {
  return fmt::format("{}{}/{}", static_claim_prefix, amqp_client::escaped(node), shovel);
}

std::string_view static_shovel_in(std::string_view name) {
  return name.substr(name.find('/', static_claim_prefix.size()) + 1);
}

}  // namespace warren::shovel
