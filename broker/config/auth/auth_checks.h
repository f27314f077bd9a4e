// Checks that involve several authentication settings, and the check of a new password against
// them. Pure: any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/config/auth/auth_settings.h"
#include "broker/config/entry.h"

namespace warren::config {

// Whether any login can reach that back end, directly or through the cache.
bool uses_backend(const AuthSettings& settings, BackendKind kind);

// The settings of a back end that is not used may be incomplete, as in RabbitMQ.
void check_auth_settings(const AuthSettings& settings, Report& report);

// Returns why the credential validator refuses the password, or an empty string.
std::string password_problem(const PasswordRules& rules, std::string_view password);

}  // namespace warren::config
