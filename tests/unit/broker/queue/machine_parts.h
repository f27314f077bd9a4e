// The parts of a machine without the Machine around them, for the tests of each part.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/queue/state/machine_state.h"

namespace warren::queue {

class MachinePartsTest : public testing::Test {
 protected:
  QueueRecord& add_queue(QueueId id, const Settings& settings = {}) {
    auto record = std::make_unique<QueueRecord>();
    record->id = id;
    record->settings = std::make_shared<const Settings>(settings);
    record->make_books();
    return state.queues.add(std::move(record));
  }
  static MessageId message_in(std::uint64_t entry) { return {EntryIndex(entry), Slot(0)}; }
  static std::vector<std::uint64_t> ready_entries(const QueueRecord& record) {
    std::vector<std::uint64_t> entries;
    record.messages.for_each([&](const Message& message) {
      entries.push_back(message.id.entry.value);
      return true;
    });
    return entries;
  }

  MachineState state;
  Effects effects;
};

}  // namespace warren::queue
