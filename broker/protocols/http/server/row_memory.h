// The memory that rows of inspect/listings.h take, by reflection over their fields. Pure.
#pragma once

#include <boost/pfr/core.hpp>
#include <cstddef>
#include <type_traits>

#include "broker/metrics/samples.h"  // a Reading points to them

namespace warren::http {

// Returns the heap bytes of a string, a vector, a shared pointer or a struct of those.
template <typename T>
std::size_t heap_bytes(const T& value) {
  std::size_t bytes = 0;
  if constexpr (requires { value.capacity() * sizeof(typename T::value_type); }) {
    using Item = typename T::value_type;
    bytes = value.capacity() * sizeof(Item);
    if constexpr (!std::is_trivially_copyable_v<Item>)
      for (const Item& item : value)
        bytes += heap_bytes(item);
  } else if constexpr (requires { value.use_count(); }) {
    if (value) bytes = sizeof(*value) + heap_bytes(*value);
  } else if constexpr (!std::is_trivially_copyable_v<T>) {
    boost::pfr::for_each_field(value, [&bytes](const auto& field) { bytes += heap_bytes(field); });
  }
  return bytes;
}

}  // namespace warren::http
