// Lazy: a member that is rarely used and costs one pointer until its first change. Until then it
// reads as a default-constructed T.
#pragma once

#include <memory>

namespace warren {

template <typename T>
class Lazy {
 public:
  const T& operator*() const { return value_ ? *value_ : default_value(); }
  const T* operator->() const { return &**this; }

  // Allocates on the first call. Earlier references do not see the changes.
  T& edit() {
    if (!value_) value_ = std::make_unique<T>();
    return *value_;
  }
  // Frees the value, which invalidates references to it.
  void reset() { value_.reset(); }

 private:
  static const T& default_value() {
    static const T value{};
    return value;
  }

  std::unique_ptr<T> value_;
};

// Erases from a lazy map or set without allocating it. Returns true if the key was there.
template <typename T>
bool erase_key(Lazy<T>& container, const typename T::key_type& key) {
  return !container->empty() && container.edit().erase(key) > 0;
}

}  // namespace warren
