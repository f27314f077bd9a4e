// SmallFifo: a Fifo that stores its last element inline, so that one element needs no allocation.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "broker/base/fifo.h"

namespace warren::queue {

template <typename T>
class SmallFifo {
 public:
  bool empty() const { return !last_; }
  std::size_t size() const { return last_ ? earlier_size() + 1 : 0; }
  T& operator[](std::size_t i) { return i < earlier_size() ? (*earlier_)[i] : back(); }
  const T& operator[](std::size_t i) const { return i < earlier_size() ? (*earlier_)[i] : back(); }
  const T& front() const { return (*this)[0]; }
  T& back() { return *last_; }
  const T& back() const { return *last_; }

  // Like std::partition_point, but returns an index.
  template <typename Predicate>
  std::size_t partition_point(Predicate is_before) const {
    if (empty() || is_before(back())) return size();
    if (!earlier_) return 0;
    const auto found = std::partition_point(earlier_->begin(), earlier_->end(), is_before);
    return static_cast<std::size_t>(found - earlier_->begin());
  }

  // Invalidates references to the last element.
  void push_back(T value) {
    if (last_) {
      if (!earlier_) earlier_ = std::make_unique<Earlier>();
      earlier_->push_back(std::move(*last_));
    }
    last_ = std::move(value);
  }
  void pop_front() {
    if (earlier_size() > 0)
      earlier_->pop_front();
    else
      last_.reset();
  }
  void clear() {
    if (earlier_) earlier_->clear();
    last_.reset();
  }

 private:
  using Earlier = Fifo<T, 4 * sizeof(T)>;

  std::size_t earlier_size() const { return earlier_ ? earlier_->size() : 0; }

  std::unique_ptr<Earlier> earlier_;
  std::optional<T> last_;
};

}  // namespace warren::queue
