// The addresses of the HTTP API, as tables. Pure values.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "broker/protocols/http/resources.h"

namespace warren::http {

struct Route {
  std::string_view pattern;  // segments below /api; ":name" takes any one segment
  Handler* handler;
  bool needs_login = true;
};

// Who may ask. Each includes the one before it.
enum class Needs : std::uint8_t { nothing, login, to_see_vhost, policymaker, administrator };

struct DefinitionRoute {
  std::string_view method, pattern;
  DefinitionHandler* handler;
  Needs needs = Needs::administrator;
};

std::span<const Route> listing_routes();
std::span<const DefinitionRoute> definition_routes();
std::span<const DefinitionRoute> node_routes();

}  // namespace warren::http
