// When producers may use transactions in streams.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level stream_transactions_level{5};

}  // namespace warren::catalog
