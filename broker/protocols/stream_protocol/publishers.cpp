#include "broker/protocols/stream_protocol/publishers.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/base/fifo.h"
#include "broker/base/utf8.h"
#include "broker/inspect/log/log_rows.h"
#include "broker/protocols/stream_protocol/codec/publish.h"
#include "broker/protocols/stream_protocol/error_codes.h"
#include "broker/runtime/log.h"
#include "broker/service/log/log_writer.h"
#include "broker/service/stats/traffic.h"

namespace warren::stream_protocol {

namespace {

struct PublishSurvey {
  std::uint8_t publisher = 0;
  std::size_t entries = 0;
  // The writer may refuse one of its entries, and other frames must not share that error.
  bool stays_alone = false;
};

// Returns nothing if the frame is malformed.
std::optional<PublishSurvey> survey_publish(const Frame& frame, std::uint64_t max_message_size) {
  PublishReader reader(frame);
  PublishSurvey survey{reader.publisher(), 0, frame.content.size() > max_message_size};
  for (PublishedEntry published; reader.next(published); ++survey.entries)
    survey.stays_alone |= (published.entry.front() & 0x80) != 0;
  return reader.is_complete() ? std::optional(survey) : std::nullopt;
}

}  // namespace

class Publishers::Publisher final : public service::LogWriterSink {
 public:
  Publisher(Publishers& owner, const DeclarePublisher& command)
      : owner_(owner),
        id_(command.publisher),
        reference_(command.reference),
        stream_(command.stream) {}

  Result<void> open() {
    auto writer = service::LogWriter::open(owner_.context_.client, stream_, reference_, *this);
    if (!writer) return std::unexpected(writer.error());
    writer_ = *std::move(writer);
    return {};
  }

  // REQUIRES: the frame is well formed.
  void add(const Frame& frame, const PublishSurvey& survey) {
    const std::size_t most = survey.stays_alone ? SIZE_MAX : owner_.context_.settings.batch_entries;
    if (open_.ids.empty() && survey.entries <= most) {
      open_.ids.reserve(survey.entries);
      writer_->reserve(frame.content.size());
    }
    PublishReader reader(frame);
    for (PublishedEntry published; reader.next(published);) {
      if (open_.ids.size() == most) [[unlikely]]
        submit();
      const records::Entry entry = *records::take_entry(published.entry);
      writer_->add(entry, published.id, published.filter_value);
      open_.ids.push_back(published.id);
      open_.records += entry.records;
    }
    open_bytes_ += frame.content.size();
  }

  void submit() {
    if (open_.ids.empty()) return;
    count(inspect::LogFlow::published, open_.records);
    unanswered_.push_back(std::exchange(open_, {}));
    open_bytes_ = 0;
    writer_->submit(0);
    // The writer holds what is published during an alarm, within a bound. Reading continues until
    // then, because credit and offsets may follow on this connection.
    owner_.context_.client.flow_control().let_pass();
  }

  // A named publisher gets no error, because its client would give the messages up. It stores none
  // of its later frames either: after a higher id, a resent one would count as a duplicate.
  void refuse(const Frame& frame, std::size_t entries) {
    count(inspect::LogFlow::published, entries);
    count(inspect::LogFlow::errored, entries);
    if (!has_gap_ && !std::exchange(has_failed_, true))
      log_failure("messages were not stored",
                  {ReplyCode::internal_error,
                   "an alarm is on, and waiting for its end would stop the connection's consumers; "
                   "give them their own connection"});
    if (reference_.empty())
      owner_.send_errors(frame, Code::stream_not_available);
    else
      has_gap_ = true;
  }

  // A MetadataUpdate makes the client resend. It waits for the end of the alarm, because it also
  // ends the stream's subscriptions, and a disk alarm refuses the next publisher.
  void on_tick(BootTime now) {
    writer_->on_tick(now);
    if (has_gap_ && writer_->is_idle() && owner_.context_.client.context().alarm().empty())
      owner_.context_.drop_stream(stream_);
  }

  bool has_gap() const { return has_gap_; }
  std::size_t open_bytes() const { return open_bytes_; }
  bool is_for(std::string_view stream) const { return stream_ == stream; }
  bool has_reference(QueueId stream, std::string_view reference) const {
    return writer_->stream() == stream && reference_ == reference;
  }
  service::LogWriter& writer() { return *writer_; }
  void silence() { is_silent_ = true; }
  inspect::LogPublisher row(const metrics::Moments& moments) const {
    return {id_, as_utf8(reference_), writer_->stream(), flow_.read(moments)};
  }

 private:
  struct Submitted {
    std::vector<std::uint64_t> ids;
    std::uint64_t records = 0;
  };

  void on_written(std::uint64_t, const Result<service::WrittenAt>& result) override {
    const Submitted answered = std::move(unanswered_.front());
    unanswered_.pop_front();
    owner_.unanswered_ids_ -= answered.ids.size();
    count(result ? inspect::LogFlow::confirmed : inspect::LogFlow::errored, answered.records);
    if (!result && !has_failed_) log_failure("messages were not stored", result.error());
    has_failed_ = !result;
    // A MetadataUpdate follows, after which the client resends whatever has no answer. That is
    // safe with deduplication, and an error would make it give the messages up.
    const bool is_resent =
        !result && !reference_.empty() && result.error().code == ReplyCode::internal_error;
    if (!is_silent_ && !is_resent)
      owner_.send_outcomes(id_, answered.ids, result ? Code::ok : code_of(result.error()));
  }

  void on_writer_ended(const Error& why) override {
    if (is_silent_) return;
    if (!has_failed_ && why.code != ReplyCode::not_found) log_failure("it is removed", why);
    owner_.context_.drop_stream(stream_);
  }

  void log_failure(std::string_view consequence, const Error& why) const {
    runtime::log_warning("connection {}: publisher {} of stream '{}': {}: {}",
                         owner_.context_.client.name(), id_, stream_, consequence, why.text);
  }
  void count(inspect::LogFlow flow, std::uint64_t records) {
    flow_.add(flow, owner_.context_.client.context().traffic().now(), records);
  }

  Publishers& owner_;
  const std::uint8_t id_;
  const std::string reference_, stream_;
  std::unique_ptr<service::LogWriter> writer_;
  Submitted open_;  // the frames that are being merged
  std::size_t open_bytes_ = 0;
  Fifo<Submitted, 512> unanswered_;
  metrics::Meter<inspect::LogFlow> flow_{metrics::Keep::minute};
  bool has_failed_ = false;  // its latest batch; a series of errors is logged once
  bool has_gap_ = false;     // it is named, and an alarm has discarded one of its frames
  bool is_silent_ = false;
};

Publishers::Publishers(ConnectionContext& context) : context_(context) {}

Publishers::~Publishers() = default;

// As in RabbitMQ, a memory alarm does not refuse the publisher. Its messages wait, though.
Result<void> Publishers::declare(const DeclarePublisher& command,
                                 const catalog::QueueInfo& stream) {
  const auto refused = [&](std::string_view why) {
    return fail(ReplyCode::precondition_failed,
                fmt::format("cannot declare publisher {} for stream '{}': {}", command.publisher,
                            stream.name, why));
  };
  if (context_.client.context().alarm().contains("disk")) return refused("a node is low on disk");
  if (command.reference.size() > max_reference_bytes)
    return refused(fmt::format("its name may have at most {} bytes", max_reference_bytes));
  if (declared_.contains(command.publisher)) return refused("its id is in use");
  for (const auto& [id, other] : declared_)
    if (!command.reference.empty() && other->has_reference(stream.id, command.reference))
      return refused("its name is in use on this connection");
  auto publisher = std::make_unique<Publisher>(*this, command);
  if (auto opened = publisher->open(); !opened) return opened;
  declared_[command.publisher] = std::move(publisher);
  context_.output.respond(Key::declare_publisher, command.correlation, Code::ok);
  return {};
}

void Publishers::remove(const DeletePublisher& command) {
  auto removed = declared_.extract(command.publisher);
  context_.output.respond(Key::delete_publisher, command.correlation,
                          removed ? Code::ok : Code::publisher_does_not_exist);
  if (removed) retire(std::move(removed.mapped()));
}

// A late confirm would be taken for one of the next publisher with this id.
void Publishers::retire(std::unique_ptr<Publisher> publisher) {
  flush();
  publisher->silence();
  if (!publisher->writer().is_idle()) retired_.push_back(std::move(publisher));
}

bool Publishers::publish(const Frame& frame, bool is_refused) {
  const auto survey = survey_publish(frame, context_.settings.max_message_size);
  if (!survey) return false;
  const auto found = declared_.find(survey->publisher);
  if (found == declared_.end()) [[unlikely]] {
    send_errors(frame, Code::publisher_does_not_exist);
    return true;
  }
  if (survey->entries == 0) return true;
  Publisher& publisher = *found->second;
  if (is_refused || publisher.has_gap()) [[unlikely]] {
    publisher.refuse(frame, survey->entries);
    return true;
  }
  const std::size_t merge_bytes = context_.settings.merge_bytes;
  if (survey->stays_alone || publisher.open_bytes() + frame.content.size() > merge_bytes)
    publisher.submit();
  if (publisher.open_bytes() == 0) merging_.push_back(&publisher);
  unanswered_ids_ += survey->entries;
  publisher.add(frame, *survey);
  if (survey->stays_alone || publisher.open_bytes() >= merge_bytes) publisher.submit();
  return true;
}

void Publishers::flush() {
  for (Publisher* publisher : merging_)
    publisher->submit();
  merging_.clear();
}

void Publishers::send_errors(const Frame& frame, Code code) {
  std::vector<std::uint64_t> ids;
  PublishReader reader(frame);
  for (PublishedEntry published; reader.next(published);)
    ids.push_back(published.id);
  send_outcomes(reader.publisher(), ids, code);
}

// No frame may exceed the client's size.
void Publishers::send_outcomes(std::uint8_t publisher, std::span<const std::uint64_t> ids,
                               Code code) {
  constexpr std::size_t head_bytes = frame_head_bytes + 5, error_bytes = 10;
  const std::size_t frame_max = context_.frame_max != 0 ? context_.frame_max : UINT32_MAX;
  const std::size_t per_frame =
      (std::max(frame_max, head_bytes + error_bytes) - head_bytes) / error_bytes;
  context_.output.count_error(code);
  while (!ids.empty()) {
    const auto some = ids.first(std::min(per_frame, ids.size()));
    ids = ids.subspan(some.size());
    if (code == Code::ok) {
      context_.output.send(PublishConfirm{publisher, {some.begin(), some.end()}});
      continue;
    }
    PublishError refusal{publisher};
    for (const std::uint64_t id : some)
      refusal.errors.emplace_back(id, code);
    context_.output.send(refusal);
  }
}

bool Publishers::remove_stream(std::string_view stream) {
  const std::size_t before = declared_.size();
  for (auto at = declared_.begin(); at != declared_.end();) {
    if (at->second->is_for(stream))
      retire(std::move(declared_.extract(at++).mapped()));
    else
      ++at;
  }
  return declared_.size() < before;
}

void Publishers::on_tick(BootTime now) {
  for (const auto& [id, publisher] : declared_)
    publisher->on_tick(now);
  for (const auto& publisher : retired_)
    publisher->writer().on_tick(now);
  std::erase_if(retired_, [](const auto& publisher) { return publisher->writer().is_idle(); });
}

void Publishers::silence() {
  for (const auto& [id, publisher] : declared_)
    publisher->silence();
}

void Publishers::describe(const service::ListingRequest& listing,
                          service::ClientDescription& description) const {
  for (const auto& [id, publisher] : declared_)
    description.log_publishers.push_back(publisher->row(listing.flow));
}

}  // namespace warren::stream_protocol
