// Keys for tables that must hold neither passwords nor strings whose length a client chooses.
// Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

namespace warren::auth_backends {

using Fingerprint = std::array<std::uint8_t, 32>;

// An HMAC-SHA-256 of the list, with a key that is random for each process.
Fingerprint fingerprint_of(const std::vector<std::string_view>& parts);

}  // namespace warren::auth_backends
