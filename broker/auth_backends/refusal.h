// The error of a login or a request that did not succeed. Its text goes to the log, so it must
// hold no password and no token. Pure: any thread.
#pragma once

#include <fmt/format.h>

#include <utility>

#include "broker/base/result.h"

namespace warren::auth_backends {

template <typename... Args>
std::unexpected<Error> refusal(fmt::format_string<Args...> format, Args&&... args) {
  return fail(ReplyCode::access_refused, fmt::format(format, std::forward<Args>(args)...));
}

// The server gave no answer, which says nothing about the credentials.
template <typename... Args>
std::unexpected<Error> outage(fmt::format_string<Args...> format, Args&&... args) {
  return fail(ReplyCode::internal_error, fmt::format(format, std::forward<Args>(args)...));
}

template <typename T>
bool is_outage(const Result<T>& result) {
  return !result && result.error().code == ReplyCode::internal_error;
}

}  // namespace warren::auth_backends
