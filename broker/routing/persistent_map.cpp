#include "broker/routing/persistent_map.h"

namespace warren::routing {

void sort_untyped(std::vector<const void*>& items,
                  const std::function<bool(const void*, const void*)>& less) {
  std::ranges::sort(items, less);
}

}  // namespace warren::routing
