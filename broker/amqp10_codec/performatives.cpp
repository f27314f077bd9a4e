#include "broker/amqp10_codec/performatives.h"

#include <algorithm>

namespace warren::amqp10 {

bool has_symbol(const Symbols& symbols, std::string_view wanted) {
  return std::ranges::find(symbols, wanted) != symbols.end();
}

}  // namespace warren::amqp10
