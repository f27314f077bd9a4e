#include "broker/base/ids.h"

namespace warren {

fmt::appender IdFormatter::format_number(std::uint64_t number, fmt::format_context& context) const {
  return format(number, context);
}

}  // namespace warren
