// Fifo: a queue that has no memory before its first element, and gives back what it has while it is
// empty by shrink_to_fit(). std::deque keeps half a KiB at all times, and an idle conversation has
// nine.
#pragma once

#include <algorithm>
#include <boost/container/deque.hpp>
#include <boost/container/options.hpp>

namespace warren::service {

// Blocks hold some dozens of messages, so that few of them allocate.
template <typename T>
using Fifo =
    boost::container::deque<T, void,
                            boost::container::deque_options_t<boost::container::block_bytes<2048>>>;

template <typename T, typename Condition>
void erase_from(Fifo<T>& fifo, Condition condition) {
  fifo.erase(std::remove_if(fifo.begin(), fifo.end(), condition), fifo.end());
}

}  // namespace warren::service
