// StreamCopy: copies one stream with its offsets, and then what it remembers about its clients.
// Calls block.
#pragma once

#include <functional>
#include <memory>

#include "broker/migration/audit.h"
#include "broker/migration/streams/stream_ends.h"

namespace warren::migration {

class StreamCopy {
 public:
  struct Ends {
    // Without a source, the caller reads the stream between begin() and end().
    std::function<std::unique_ptr<StreamSource>(const Queue&)> make_source;
    std::function<std::unique_ptr<StreamSink>(StreamJob&)> make_sink;
    std::function<Outcome<Tracking>(const Queue&)> read_tracking;
    const Api* warren = nullptr;  // the destination, unless it is a RabbitMQ
  };

  struct Pass {
    std::uint64_t found = 0, copied = 0;  // the first also counts offsets without a record
    std::optional<Discrepancy> discrepancy;
    std::optional<std::uint64_t> open_transaction;  // at which the copy ends
  };

  StreamCopy(StreamJob job, Ends ends);
  StreamCopy(const StreamCopy&) = delete;
  StreamCopy& operator=(const StreamCopy&) = delete;

  // `keep_going` is called for each row, with the number of offsets that are left. `listed` is the
  // source's own count of the stream's offsets, if known. REQUIRES: it has a source.
  Pass run_pass(const std::function<bool(std::uint64_t)>& keep_going,
                std::optional<std::uint64_t> listed);

  Outcome<> begin();
  // `source_end` is 0 if it is not known.
  Outcome<> end(std::uint64_t source_end);

  bool has_source() const { return source_ != nullptr; }
  std::uint64_t copied() const { return copied_; }  // records, in this run
  StreamJob& job() { return job_; }
  StreamSink& sink() { return *sink_; }

 private:
  Outcome<> try_pass(const std::function<bool(std::uint64_t)>& keep_going,
                     std::optional<std::uint64_t> listed, Pass& pass);
  void read_tracking();
  void report_displaced() const;
  Outcome<> copy_offsets(const NamedNumbers& source, bool are_tags);
  Outcome<> store_tags(const NamedNumbers& tags) const;

  StreamJob job_;
  const Ends ends_;
  const std::unique_ptr<StreamSource> source_;
  const std::unique_ptr<StreamSink> sink_;
  Outcome<Tracking> tracking_;  // of this pass
  std::uint64_t copied_ = 0;
  // After the cutover, the source's deletions must not reach a copy that clients use.
  bool has_start_ = job_.position.next > 0 && job_.is_cut_over();
};

}  // namespace warren::migration
