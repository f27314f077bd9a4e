#include "broker/service/log/log_writer.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/names.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/topics/leader_epochs.h"
#include "broker/service/client.h"
#include "broker/service/log/batch_sender.h"
#include "broker/service/log/converter.h"
#include "broker/service/log/frame_builder.h"
#include "broker/service/stats/channel_stats.h"
#include "broker/stream_log/producers.h"

namespace warren::service {

namespace {

// The messages of a converted batch are applied in one log entry, which must not take long.
constexpr std::uint32_t max_converted_records = 4096;

class FrameWriter final : public LogWriter, private BatchSender::Sink {
 public:
  FrameWriter(Client& client, const catalog::QueueInfo& stream, std::string producer,
              LogWriterSink& sink);
  ~FrameWriter() override;

  void reserve(std::size_t bytes) override { builder_.reserve(bytes); }
  void add(const records::Entry& entry, std::uint64_t publishing_id,
           std::optional<std::string_view> filter_value) override {
    builder_.add(entry, publishing_id, filter_value);
  }
  void submit(std::uint64_t tag) override;
  void on_tick(BootTime now) override;
  bool is_idle() const override { return frames_.empty(); }
  QueueId stream() const override { return target_.stream; }

 private:
  struct Frame {
    std::uint64_t tag = 0;
    BuiltBatches batches;  // released once they are sent
    std::size_t checked = 0, sent = 0;
    std::size_t undecided = 0;  // publishes
    std::uint64_t records = 0;
    std::size_t waiting_bytes = 0;  // charged to the client
    BootTime deadline{0};           // for the routing lease
    WrittenAt offset;
    std::optional<Error> error;
  };

  Frame& frame(std::uint64_t number) { return frames_[number - first_]; }
  std::uint64_t end() const { return first_ + frames_.size(); }
  bool has_answer() const { return first_ < unsent_ && frames_.front().undecided == 0; }
  void send_frames();
  bool advance(Frame& frame);
  bool check(Frame& frame);
  bool may_send(Frame& frame);
  bool is_authorized();
  void convert(const BuiltBatch& batch);
  void set_error(Frame& frame, const Error& error);
  void answer();
  // Suspends sending. The returned callback passes its arguments to `then`, and resumes.
  template <typename Then>
  auto wait(Then then) {
    is_waiting_ = true;
    return guard_.guard([this, then](auto&&... values) {
      is_waiting_ = false;
      then(std::forward<decltype(values)>(values)...);
      send_frames();
      answer();
    });
  }
  auto wait() {
    return wait([] {});
  }
  Error error_of(const queue::Outcome& outcome) const;
  void on_decided(std::uint64_t number, const queue::Outcome& outcome) override;

  Client& client_;
  LogWriterSink& sink_;
  const BatchTarget target_;
  const std::string name_;
  const bool converts_;  // the stream is compacted, so it stores single messages
  FrameBuilder builder_;
  BatchSender sender_;
  ChannelStats stats_;
  Fifo<Frame> frames_;                    // that are not answered
  std::uint64_t first_ = 0, unsent_ = 0;  // numbers of frames
  BatchMessages converted_;               // the next batch to send
  CatalogIndex authorized_at_;
  std::optional<Error> ended_;
  bool is_waiting_ = false, has_reported_end_ = false;
  CallbackGuard guard_;
};

bool is_compacted_stream(const catalog::Snapshot& catalog, const catalog::QueueInfo& stream) {
  return !catalog::queue_settings(stream, *catalog.policies()).stream->compaction_key.empty();
}

std::string reason_for(stream_log::BatchRefusal refusal) {
  switch (refusal) {
    case stream_log::BatchRefusal::incomplete:
      return "a part of them was lost while this node was cut off; publish them again";
    case stream_log::BatchRefusal::gap:
      return "earlier messages of their publisher were not stored; resume after its sequence";
    case stream_log::BatchRefusal::many_producers:
      return fmt::format(
          "it has {} named publishers, which is the limit; reuse a name, or delete unused "
          "ones with 'warrenctl delete_stream_writer'",
          stream_log::Producers::max_count);
    case stream_log::BatchRefusal::not_a_log:
      return "it does not store batches";
    default:
      return "their batch is malformed";
  }
}

FrameWriter::FrameWriter(Client& client, const catalog::QueueInfo& stream, std::string producer,
                         LogWriterSink& sink)
    : client_(client),
      sink_(sink),
      target_{stream.group, stream.id},
      name_(stream.name),
      converts_(is_compacted_stream(client.context().catalog(), stream)),
      builder_({.producer = std::move(producer),
                .user = client.login().user().name,
                .may_impersonate = client.login().user().has_tag("impersonator"),
                .batch_bytes = client.context().settings().body_part_bytes,
                .batch_records = converts_ ? max_converted_records : records::max_batch_records,
                .max_entry_bytes = client.context().settings().max_message_size}),
      sender_(client, *this),
      stats_(client),
      authorized_at_(client.context().catalog().index()) {}

FrameWriter::~FrameWriter() {
  for (const Frame& frame : frames_)
    if (frame.waiting_bytes > 0)
      client_.flow_control().add_waiting(-static_cast<std::int64_t>(frame.waiting_bytes));
}

void FrameWriter::submit(std::uint64_t tag) {
  const ReactorContext& context = client_.context();
  Result<BuiltBatches> built = builder_.finish(context.reactor().wall_ms(), !frames_.empty());
  Frame& frame = frames_.emplace_back();
  frame.tag = tag;
  if (built)
    frame.batches = *std::move(built);
  else
    frame.error = std::move(built.error());
  std::size_t bytes = 0;
  for (const BuiltBatch& batch : frame.batches) {
    frame.records += batch.records;
    bytes += batch.content.size();
  }
  if (frame.records > 0) stats_.published_batch(stream(), frame.records, bytes);
  client_.pace().count(frame.records, bytes);
  if (!context.alarm().empty()) client_.on_publish_in_alarm();
  client_.work_budget().count_targets(1);
  send_frames();
  if (unsent_ < end()) {
    frame.deadline = context.reactor().now() + context.settings().publish_timeout;
    frame.waiting_bytes = sizeof(Frame) + bytes;
    client_.flow_control().add_waiting(static_cast<std::int64_t>(frame.waiting_bytes));
  }
  if (has_answer()) context.reactor().post(guard_.guard([this] { answer(); }));
}

// A frame's own error ends a named writer only when its turn comes, so that earlier frames are
// sent.
void FrameWriter::send_frames() {
  while (unsent_ < end()) {
    Frame& next = frame(unsent_);
    const bool has_rest = next.sent < next.batches.size();
    if (next.error) set_error(next, *next.error);
    if (ended_ && (has_rest || next.batches.empty())) set_error(next, *ended_);
    if (has_rest && !next.error) {
      if (is_waiting_ || !advance(next)) return;
      continue;
    }
    if (next.waiting_bytes > 0)
      client_.flow_control().add_waiting(-static_cast<std::int64_t>(next.waiting_bytes));
    next.waiting_bytes = 0;
    next.batches.clear();
    converted_.reset();
    ++unsent_;
  }
}

// Returns false if the frame must wait.
bool FrameWriter::advance(Frame& frame) {
  if (frame.checked < frame.batches.size()) return check(frame);
  if (!may_send(frame)) return frame.error || ended_;
  const BuiltBatch& batch = frame.batches[frame.sent];
  if (converts_ && !converted_) {
    convert(batch);
    return false;
  }
  frame.undecided += converts_ ? sender_.send_converted(unsent_, target_, batch,
                                                        *std::exchange(converted_, nullptr))
                               : sender_.send(unsent_, target_, batch);
  ++frame.sent;
  return true;
}

// All batches of a frame are checked before the first is sent, so an invalid one stores nothing.
bool FrameWriter::check(Frame& frame) {
  const BuiltBatch& batch = frame.batches[frame.checked++];
  if (!batch.is_compressed) return true;
  client_.context().converter().check(batch.content,
                                      wait([this, number = unsent_](const Result<void>& valid) {
                                        if (!valid && number == unsent_)
                                          set_error(this->frame(number), valid.error());
                                      }));
  return false;
}

void FrameWriter::convert(const BuiltBatch& batch) {
  // The messages may be many times larger than the batch, so it waits in its present form.
  if (Groups& groups = client_.context().groups(); !groups.writable(target_.group))
    return groups.when_writable(target_.group, wait());
  StoredRow row{.content = batch.content};
  row.row.records = batch.records;
  client_.context().converter().to_messages(
      QueueId(), name_, std::move(row),
      wait([this, number = unsent_](const Result<BatchMessages>& messages) {
        if (number != unsent_) return;
        if (messages)
          converted_ = *messages;
        else
          set_error(frame(number), messages.error());
      }));
}

// A tick notices the end of an alarm.
bool FrameWriter::may_send(Frame& frame) {
  if (!is_authorized()) return false;
  const std::optional<Result<void>> admitted = sender_.admit([this] { return wait(); });
  if (admitted && !*admitted) set_error(frame, admitted->error());
  return admitted && *admitted;
}

// Otherwise the writer has ended, or waits for the user's authorizer.
bool FrameWriter::is_authorized() {
  Login& login = client_.login();
  const catalog::Snapshot& catalog = client_.context().catalog();
  if (catalog.index() == authorized_at_ && login.permissions().external() == nullptr) return true;
  if (catalog.queue(stream()) == nullptr) {
    ended_ = catalog::not_found_queue(name_, login.vhost());
    return false;
  }
  const std::optional<Result<void>> allowed =
      login.attempt([&] { return login.may(Access::write, Resource::queue, name_); });
  if (!allowed)
    login.when_decided(wait());
  else if (!*allowed)
    ended_ = allowed->error();
  else
    authorized_at_ = catalog.index();
  return allowed && *allowed;
}

// If a later id were stored after a failure, the stream would take the retry for a duplicate.
void FrameWriter::set_error(Frame& frame, const Error& error) {
  if (!frame.error) frame.error = error;
  if (!ended_ && (!builder_.producer().empty() || error.code == ReplyCode::not_found))
    ended_ = error;
}

Error FrameWriter::error_of(const queue::Outcome& outcome) const {
  const std::string& vhost = client_.login().vhost();
  if (outcome.code == queue::OutcomeCode::queue_gone) return catalog::not_found_queue(name_, vhost);
  if (outcome.code != queue::OutcomeCode::rejected)
    return {ReplyCode::internal_error,
            fmt::format("stream '{}' in vhost '{}' did not commit the messages in time, so they "
                        "may or may not be stored; check that a quorum of its replicas is running",
                        name_, vhost)};
  const auto refusal = static_cast<stream_log::BatchRefusal>(outcome.value);
  if (refusal == stream_log::BatchRefusal::not_a_log &&
      catalog::is_being_restored(client_.context().catalog(), vhost, name_))
    return {ReplyCode::internal_error,
            fmt::format("stream '{}' in vhost '{}' is being restored; publish the messages again "
                        "later",
                        name_, vhost)};
  if (refusal == stream_log::BatchRefusal::not_a_log && !converts_)
    return {ReplyCode::content_too_large,
            fmt::format("stream '{}' in vhost '{}' refused the messages: {}", name_, vhost,
                        catalog::compacted_limit_reason)};
  const bool may_retry =
      refusal == stream_log::BatchRefusal::incomplete || refusal == stream_log::BatchRefusal::gap;
  return {may_retry ? ReplyCode::internal_error : ReplyCode::precondition_failed,
          fmt::format("stream '{}' in vhost '{}' refused the messages: {}", name_, vhost,
                      reason_for(refusal))};
}

void FrameWriter::on_decided(std::uint64_t number, const queue::Outcome& outcome) {
  Frame& decided = frame(number);
  --decided.undecided;
  if (outcome.code != queue::OutcomeCode::ok) {
    set_error(decided, error_of(outcome));
    send_frames();
  } else if (!decided.offset && !converts_ && outcome.value != queue::only_duplicates) {
    decided.offset = Ordinal(outcome.value);
  }
  answer();
}

void FrameWriter::on_tick(BootTime now) {
  const ReactorContext& context = client_.context();
  // A token may have been replaced by one with fewer scopes.
  const bool may_differ =
      context.catalog().index() != authorized_at_ || client_.login().user().has_token;
  if (!ended_ && !is_waiting_ && may_differ) is_authorized();
  if (unsent_ < end() && context.alarm().empty() && !client_.work_budget().may_route())
    for (std::uint64_t number = unsent_; number < end() && frame(number).deadline <= now; ++number)
      set_error(frame(number), {ReplyCode::internal_error,
                                "the messages were not stored, because this node cannot reach a "
                                "quorum of its cluster; publish them again"});
  send_frames();
  answer();
}

// The sink may destroy this object.
void FrameWriter::answer() {
  const std::weak_ptr<const void> alive = guard_.watch();
  while (has_answer()) {
    Frame& oldest = frames_.front();
    const std::uint64_t tag = oldest.tag;
    Result<WrittenAt> result = oldest.offset;
    if (oldest.error)
      result = std::unexpected(*std::move(oldest.error));
    else
      stats_.confirmed(oldest.records);
    frames_.pop_front();
    ++first_;
    client_.work_budget().touch();
    sink_.on_written(tag, result);
    if (alive.expired()) return;
  }
  if (!ended_ || !frames_.empty() || std::exchange(has_reported_end_, true)) return;
  client_.work_budget().touch();
  sink_.on_writer_ended(Error(*ended_));
}

}  // namespace

Result<std::unique_ptr<LogWriter>> LogWriter::open(Client& client, std::string_view stream,
                                                   std::string producer, LogWriterSink& sink) {
  Login& login = client.login();
  if (auto allowed = login.may(Access::write, Resource::queue, stream); !allowed)
    return std::unexpected(allowed.error());
  const Result<const catalog::QueueInfo*> found = login.find_queue(stream);
  if (!found) return std::unexpected(found.error());
  if (!catalog::is_stream((*found)->arguments))
    return fail(ReplyCode::precondition_failed,
                fmt::format("queue '{}' in vhost '{}' is not a stream", stream, login.vhost()));
  if (producer.size() > stream_log::Producers::max_name_bytes)
    return fail(ReplyCode::precondition_failed,
                fmt::format("a publisher's name may have at most {} bytes, but this one has {}",
                            stream_log::Producers::max_name_bytes, producer.size()));
  return std::make_unique<FrameWriter>(client, **found, std::move(producer), sink);
}

}  // namespace warren::service
