// BatchIntake: appends a client's batch to its stream. It reads only the batch's header, and omits
// the records that its producer has sent before. It has no state of its own. Owned by Intake; pure.
// docs/internals/decisions/0047-producers-and-the-write-path.md.
#pragma once

#include <cstdint>
#include <expected>

#include "broker/log/producers.h"
#include "broker/log/sequenced_producers.h"
#include "broker/queue/effects.h"
#include "broker/queue/enqueue.h"
#include "broker/queue/state/body_references.h"
#include "broker/queue/state/queue_table.h"
#include "broker/queue/stream/stream_log.h"

namespace warren::queue {

class BatchIntake {
 public:
  BatchIntake(QueueTable& queues, BodyReferences& bodies, StreamLog& streams,
              log::SequencedProducers& sequenced_producers)
      : queues_(queues),
        bodies_(bodies),
        streams_(streams),
        sequenced_producers_(sequenced_producers) {}

  // Outcomes: ok with the offset of the first stored record, or with `only_duplicates`; queue_gone;
  // rejected with a log::BatchRefusal. An announcement's ok has the number of duplicates instead.
  // A sequenced producer's batch may also be `repeated`. A marker whose transaction is not open is
  // ok with `only_duplicates`.
  // A restored batch is not deduplicated, and omits its first RestoredState::returns records.
  // It opens and ends no transaction. If it is transactional and has `failures`, it is aborted.
  Outcome enqueue(const Enqueue& command, Effects& effects);

 private:
  // Returns how many of its first records the stream omits.
  std::expected<std::uint32_t, log::BatchRefusal> admit(QueueRecord& record, const Enqueue& command,
                                                        const log::BatchHeader& header);
  Ordinal append(QueueRecord& record, const Enqueue& command, const Message& message,
                 const log::BatchHeader& header, Effects& effects);

  QueueTable& queues_;
  BodyReferences& bodies_;
  StreamLog& streams_;
  log::SequencedProducers& sequenced_producers_;
};

}  // namespace warren::queue
