// How an answer of success says that something was left out. RabbitMQ's tools expect no body there.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "broker/protocols/http/request.h"
#include "broker/runtime/log.h"

namespace warren::http {

constexpr std::string_view warning_header = "Warren-Warning";
constexpr std::string_view needs_level =
    "the cluster's level is too low; raise it with 'warrenctl enable_feature_flag all'";

// Logged too. A refusal stays as it is.
inline Response with_warning(Response response, std::string text) {
  if (response.status >= 300) return response;
  runtime::log_warning("HTTP API: {}", text);
  response.headers.emplace_back(warning_header, std::move(text));
  return response;
}

}  // namespace warren::http
