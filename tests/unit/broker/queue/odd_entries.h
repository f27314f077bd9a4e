// A filter for tests, which selects the messages of log entries with an odd index.
#pragma once

#include <memory>

#include "broker/queue/dispatch/filtered_consumers.h"

namespace warren::queue {

struct OddEntries final : Selector {
  Choice choose(MessageId message) override {
    return message.entry.value % 2 == 1 ? Choice::yes : Choice::no;
  }
  void expect(MessageId) override {}
  void pause() override {}
};

inline std::unique_ptr<Selector> select_odd_entries(const Consumer&) {
  return std::make_unique<OddEntries>();
}

}  // namespace warren::queue
