// Fifo: a queue that allocates nothing before its first element, and frees all its memory on
// shrink_to_fit() while empty. std::deque always keeps half a KiB, and idle channels and queues
// have several each.
#pragma once

#include <algorithm>
#include <boost/container/deque.hpp>
#include <boost/container/options.hpp>
#include <cstddef>

namespace warren {

// By default, blocks hold some dozens of messages, so that few of them allocate.
template <typename T, std::size_t BlockBytes = 2048>
using Fifo = boost::container::deque<
    T, void, boost::container::deque_options_t<boost::container::block_bytes<BlockBytes>>>;

template <typename Container, typename Condition>
void erase_from(Container& fifo, Condition condition) {
  fifo.erase(std::remove_if(fifo.begin(), fifo.end(), condition), fifo.end());
}

}  // namespace warren
