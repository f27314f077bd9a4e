// Done<T>: where the answer to a call goes. It is called once, and never from inside that call.
#pragma once

#include <functional>

#include "broker/base/result.h"

namespace warren {

template <typename T>
using Done = std::function<void(Result<T>)>;

}  // namespace warren
