// Converter: turns a stream's batches into messages, and its single messages into entries, for
// readers of another protocol than the writer's. It also checks compressed batches. The work runs
// on a thread that all reactors share, a bounded amount at a time, and its memory is charged to
// MemoryBudget. One per reactor, from ReactorContext::converter(); lives on its reactor.
//
// Callbacks run in a later task of the reactor, in the order of the calls of that function for that
// stream, except that a batch that waits for memory is overtaken. They cannot be cancelled, so wrap
// them with a CallbackGuard. A caller should have few calls under way.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/log/row.h"
#include "broker/queue/content.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

// The records of a row as messages: element `i` has the offset `row.offset + i`. Each has an AMQP
// 0-9-1 view, with the record's filter value as a header, and may be kept beyond the vector.
using BatchMessages = std::shared_ptr<const std::vector<queue::Content>>;

// A row's message as it was read. Its body is `parts`, followed by `content.body`.
struct StoredRow {
  log::Row row;
  queue::Content content;
  std::vector<Bytes> parts;
};

// The data of a chunk: one entry for each message. Large bodies are shared, not copied.
struct MessageEntries {
  std::vector<Bytes> pieces;
  std::size_t bytes = 0;
  std::uint32_t checksum = 0;  // records::checksum_of() all pieces
};

class Converter {
 public:
  template <typename Value>
  using Done = std::move_only_function<void(Value)>;

  // `worker` may be `home`, as in the simulation. `home` must outlive the worker's tasks.
  // `has_received_time`: an interceptor adds the time of arrival to messages.
  Converter(runtime::Scheduler& home, runtime::Scheduler& worker,
            std::shared_ptr<MemoryBudget> memory, bool has_received_time = false);
  ~Converter();
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;

  // The result of a recent to_messages() for this row, or null.
  BatchMessages cached(QueueId stream, const log::Row& row);
  // `name` is the stream's, and the routing key of records that name none. A record that is not an
  // AMQP 1.0 message becomes the body of one. A large batch waits while Pool::conversions is
  // exhausted, so release the result soon. Without a stream's id nothing is cached.
  // Error: 541, the stored batch is damaged.
  // REQUIRES: batch.content.is_batch().
  void to_messages(QueueId stream, std::string name, StoredRow batch,
                   Done<Result<BatchMessages>> done);

  // REQUIRES: none of them is a batch.
  void to_entries(std::vector<StoredRow> messages, Done<MessageEntries> done);

  // Runs records::check_batch() on the native slice and the body, and reports its errors.
  void check(queue::Content batch, Done<Result<void>> done);

 private:
  class State;
  std::shared_ptr<State> state_;
};

}  // namespace warren::service
