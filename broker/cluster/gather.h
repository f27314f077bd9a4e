// gather: asks every lane on its own reactor and hands all answers to one callback.
#pragma once

#include <functional>
#include <iterator>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "broker/cluster/lanes.h"

namespace warren::cluster {

// Any thread. `done` comes on the reactor that answers last.
template <typename Row>
void gather(const Lanes& lanes, std::function<std::vector<Row>(Lane&)> ask,
            std::function<void(std::vector<Row>)> done) {
  struct Gathered {
    std::mutex mutex;
    std::vector<Row> rows;
  };
  const auto gathered = std::make_shared<Gathered>();
  const auto add = [ask = std::move(ask), gathered](Lane& lane, Outlet&) {
    auto rows = ask(lane);
    const std::lock_guard lock(gathered->mutex);
    std::ranges::move(rows, std::back_inserter(gathered->rows));
  };
  lanes.for_each(add, [done = std::move(done), gathered] { done(std::move(gathered->rows)); });
}

}  // namespace warren::cluster
