#include "broker/shovel/stream_cursor.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/runtime/log.h"
#include "broker/shovel/amqp10/link.h"

namespace warren::shovel {

namespace {

constexpr const char* stream_offset_name = "x-stream-offset";
// A consumer that starts beyond the end of a stream gets no error, and no record.
constexpr std::chrono::seconds missing_record_timeout{8};
constexpr std::uint64_t checksummed_bytes = 256;

std::optional<StreamPosition::Record> stream_record_of(const Message& message) {
  const auto offset = amqp::headers_of(amqp::scan_properties(message.properties).value())
                          .as_integer(stream_offset_name);
  if (!offset || *offset < 0) return std::nullopt;
  boost::crc_32_type checksum;
  if (const auto head = message.body.read(0, std::min(message.body.size(), checksummed_bytes)))
    checksum.process_bytes(head->view().data(), head->size());
  return StreamPosition::Record{
      static_cast<std::uint64_t>(*offset),
      static_cast<std::uint32_t>(checksum.checksum() ^ message.body.size())};
}

// The end of a probe would delete an auto-delete queue, so such a queue must refuse it. RabbitMQ's
// queues refuse any offset. Warren's ignore it, and need the second argument.
Subscription stream_probe(std::string queue, amqp::FieldValue start) {
  Subscription probe{.queue = std::move(queue), .prefetch = 1, .limit = 1};
  probe.arguments.add(stream_offset_name, std::move(start));
  probe.arguments.add("x-warren-stream-probe", true);
  return probe;
}

// Any other refusal may be temporary, and a stream would then skip records without the filter.
bool refuses_offset_filter(const std::string& error) {
  return error.contains(Link::attach_failure) &&
         (error.contains("stream-offset-spec") || error.contains("amqp:not-implemented") ||
          error.contains("amqp:invalid-field") || error.contains("amqp:decode-error"));
}

// Ends the previous subscription, and returns the first record from `start` on, if one arrives.
asio::awaitable<Outcome<std::optional<StreamPosition::Record>>> read_one_record(
    TransferEngine& engine, std::string queue, amqp::FieldValue start) {
  TransferEnd& source = engine.source_end();
  const Inbox& inbox = source.inbox();
  source.discard_deliveries();
  Subscription probe = stream_probe(std::move(queue), std::move(start));
  Outcome<> done = co_await source.reopen();
  if (done) done = co_await source.subscribe(std::move(probe));
  if (!done) co_return std::unexpected(done.error());
  source.flush();
  const auto deadline = Clock::now() + missing_record_timeout;
  while (inbox.error.empty() && inbox.messages.empty() && Clock::now() < deadline)
    if (!source.resume()) co_await engine.event().wait(deadline);
  if (!inbox.error.empty()) co_return std::unexpected(inbox.error);
  co_return inbox.messages.empty() ? std::nullopt : stream_record_of(inbox.messages.front());
}

// Returns a start that includes the record that was the stream's last one at that time.
asio::awaitable<Outcome<amqp::FieldValue>> find_last_at(TransferEngine& engine, std::string queue,
                                                        amqp::FieldValue time) {
  const auto last = co_await read_one_record(engine, queue, "last");
  if (!last) co_return std::unexpected(last.error());
  amqp::FieldValue start = time;
  if (const std::optional<StreamPosition::Record> newest = *last) {
    const auto later = co_await read_one_record(engine, std::move(queue), std::move(time));
    if (!later) co_return std::unexpected(later.error());
    std::uint64_t offset = newest->offset;
    if (const std::optional<StreamPosition::Record> next = *later)
      offset = std::min(offset, std::max<std::uint64_t>(next->offset, 1) - 1);
    start = static_cast<std::int64_t>(offset);
  }
  engine.source_end().discard_deliveries();
  if (const Outcome<> reopened = co_await engine.source_end().reopen(); !reopened)
    co_return std::unexpected(reopened.error());
  co_return start;
}

std::string limit_text_of(const Definition& definition) {
  if (definition.delete_after_queue_length) return "queue-length";
  return definition.delete_after ? std::to_string(*definition.delete_after) : "never";
}

}  // namespace

StreamCursor::StreamCursor(const Definition& definition, TransferEngine& engine,
                           std::shared_ptr<StreamPosition> position, std::string label)
    : definition_(definition),
      engine_(engine),
      position_(std::move(position)),
      label_(std::move(label)),
      limit_(limit_text_of(definition)) {}

asio::awaitable<Outcome<>> StreamCursor::open(std::string queue, std::optional<bool> is_stream) {
  if (engine_.is_stopping()) co_return fault("stopped");
  published_.clear();
  is_stream_ = is_stream;
  arguments_ = definition_.consumer_arguments;
  const amqp::FieldValue* configured = definition_.consumer_arguments.find(stream_offset_name);
  const std::string first = configured != nullptr ? amqp::to_string(*configured) : "next";
  source_ = fmt::format("{}/{}", amqp_client::escaped(queue), amqp_client::escaped(first));
  // Another destination needs the history too.
  if (const Endpoint& to = definition_.destination; first != "next")
    for (const auto& part : {to.queue, to.exchange, to.key, to.address})
      source_ += "/" + amqp_client::escaped(part.value_or(""));
  if (position_->source != source_ || is_stream == false) *position_ = {};
  if (position_->source.empty()) {
    // Without this, an interruption before the first record would skip those that arrive meanwhile.
    if ((first == "next" || first == "last") && is_stream != false)
      *position_ = {.source = source_, .since_s = static_cast<std::uint64_t>(std::time(nullptr))};
    co_return Outcome<>();
  }
  if (const Outcome<> verified = co_await verify(queue); !verified)
    co_return fault("the source: {}", verified.error());
  if (position_->source.empty()) co_return Outcome<>();
  Outcome<amqp::FieldValue> offset = start();
  if (first == "last" && !position_->record && position_->since_s != 0)
    offset = co_await find_last_at(engine_, std::move(queue), start());
  if (!offset && offset.error().contains(stream_offset_name)) {
    is_stream_ = false;
    co_return co_await engine_.source_end().reopen();
  }
  if (!offset) co_return fault("the source: {}", offset.error());
  arguments_.set(stream_offset_name, *std::move(offset));
  co_return Outcome<>();
}

amqp::FieldValue StreamCursor::start() const {
  if (const auto& record = position_->record)
    return static_cast<std::int64_t>(record->offset + (position_->is_confirmed ? 1 : 0));
  if (position_->since_s == 0) return "first";
  return amqp::Timestamp{position_->since_s};
}

// Reads the position's record again, without the consumer's filters. The stream may have been
// deleted and declared again, and its first records would then be skipped.
asio::awaitable<Outcome<>> StreamCursor::verify(std::string queue) {
  TransferEnd& source = engine_.source_end();
  const Inbox& inbox = source.inbox();
  const std::optional<StreamPosition::Record> expected = position_->record;
  if (!expected) co_return Outcome<>();
  Subscription probe = stream_probe(queue, static_cast<std::int64_t>(expected->offset));
  const Outcome<> subscribed = co_await source.subscribe(std::move(probe));
  source.flush();
  const auto deadline = Clock::now() + missing_record_timeout;
  while (inbox.error.empty() && inbox.messages.empty() && Clock::now() < deadline)
    if (!source.resume()) co_await engine_.event().wait(deadline);
  if (engine_.is_stopping()) co_return fault("stopped");
  if (!subscribed && (inbox.code == 406 || inbox.error.contains(stream_offset_name))) {
    // It is a queue, whose messages had the header because they once were in a stream.
    *position_ = {};
    is_stream_ = false;
    if (!source.is_connected()) co_return Outcome<>();
  } else if (!inbox.error.empty() || !inbox.problem.empty()) {
    co_return std::unexpected(inbox.error.empty() ? inbox.problem : inbox.error);
  } else if (!inbox.messages.empty()) {
    compare(stream_record_of(inbox.messages.front()));
  } else {
    // The silence proves nothing unless the stream delivers other records.
    auto found = co_await read_one_record(engine_, queue, "first");
    if (found && !*found) co_return fault("its stream is empty or does not deliver");
    if (found)
      found = co_await read_one_record(engine_, queue, static_cast<std::int64_t>(expected->offset));
    if (!found || engine_.is_stopping()) co_return fault("{}", found ? "stopped" : found.error());
    compare(*found);
  }
  source.discard_deliveries();
  co_return co_await source.reopen();
}

void StreamCursor::compare(const std::optional<StreamPosition::Record>& found) {
  const StreamPosition::Record expected = position_->record.value();
  if (found == expected) return;
  if (!found || found->offset <= expected.offset) {
    runtime::log_warning(
        "{} starts at the first record of its stream, which does not have the record that it read "
        "at offset {}. The stream may have been replaced",
        label_, expected.offset);
    *position_ = {.source = source_};
    return;
  }
  const std::uint64_t next = expected.offset + (position_->is_confirmed ? 1 : 0);
  if (found->offset > next)
    runtime::log_warning(
        "{} misses the offsets {} to {}, which its stream has removed. Raise the stream's "
        "retention to cover such an interruption",
        label_, next, found->offset - 1);
}

std::optional<std::uint64_t> StreamCursor::remaining() const {
  return position_->limit == limit_ ? position_->remaining : std::nullopt;
}

std::optional<std::uint64_t> StreamCursor::confirmed_offset() const {
  if (!position_->record || !position_->is_confirmed) return std::nullopt;
  return position_->record->offset;
}

bool StreamCursor::withdraw_start_after(const std::string& error) {
  if (engine_.is_stopping() || position_->record || !arguments_.contains(stream_offset_name) ||
      definition_.consumer_arguments.contains(stream_offset_name))
    return false;
  // Brokers with other addresses than RabbitMQ's may not know the filter.
  const bool may_lack_filter = refuses_offset_filter(error) &&
                               !definition_.source.address.value_or("").starts_with("/queues/");
  if (!may_lack_filter && !error.contains(stream_offset_name)) return false;
  arguments_ = definition_.consumer_arguments;
  return true;
}

void StreamCursor::on_published(const Message& message) {
  if (is_stream_ == false || engine_.is_stopping()) return;
  const std::optional<StreamPosition::Record> record = stream_record_of(message);
  is_stream_ = record.has_value();
  if (!record) {
    arguments_ = definition_.consumer_arguments;
    published_.clear();
    *position_ = {};
    return;
  }
  published_.push_back(*record);
  if (!position_->record) *position_ = {.source = source_, .record = record};
}

void StreamCursor::on_confirmed(std::uint64_t count, std::optional<std::uint64_t> remaining) {
  if (count == 0 || count > published_.size() || engine_.is_stopping()) return;
  position_->record = published_[count - 1];
  position_->is_confirmed = true;
  position_->remaining = remaining;
  position_->limit = limit_;
  published_.erase(published_.begin(), published_.begin() + static_cast<std::ptrdiff_t>(count));
}

}  // namespace warren::shovel
