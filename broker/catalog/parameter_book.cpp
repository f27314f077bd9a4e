#include "broker/catalog/parameter_book.h"

namespace warren::catalog {

std::vector<const ParameterInfo*> ParameterBook::all() const {
  return items_.sorted([](const auto& a, const auto& b) { return ByKey::key(a) < ByKey::key(b); });
}

void ParameterBook::erase_vhost(std::string_view vhost) {
  const auto before = items_;
  before.for_each([&](const ParameterInfo& item) {
    if (item.vhost == vhost) items_.erase(ByKey::key(item));
  });
}

}  // namespace warren::catalog
