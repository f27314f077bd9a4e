#include "broker/protocols/stream_protocol/subscriptions/subscription.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/protocols/stream_protocol/subscriptions/start_offset.h"
#include "broker/runtime/log.h"
#include "broker/service/stats/traffic.h"

namespace warren::stream_protocol {

namespace {

// After this much, the connection's other subscriptions have their turn.
constexpr std::size_t subscription_share_bytes = 64u << 10;

}  // namespace

Subscription::Subscription(Shared& shared, const Subscribe& request,
                           const catalog::QueueInfo& stream, SubscriptionOptions options)
    : shared_(shared),
      request_(request),
      stream_(stream.id),
      options_(std::move(options)),
      is_compacted_(catalog::find_argument(stream.arguments, "x-compaction-key") != nullptr),
      credit_(request.credit),
      is_active_(!options_.group),
      counted_(context().traffic().subscriptions(), shared.connection.client.key(), stream.id) {}

// The next member must find the offset that this one has stored last.
Subscription::~Subscription() {
  if (membership_) shared_.offsets.flush(stream_);
}

void Subscription::begin() {
  if (!options_.group) return find_start(request_.start);
  Listener& listener = *this;
  membership_ = std::make_unique<service::GroupMembership>(
      shared_.channel,
      service::GroupMembership::Request{stream_, *options_.group, options_.partition,
                                        shared_.connection.client.name(), request_.subscription},
      listener);
}

void Subscription::respond(Code code) {
  if (!std::exchange(has_responded_, true))
    shared_.connection.output.respond(Key::subscribe, request_.correlation, code);
}

// It destroys this object.
void Subscription::refuse(const Error& error) {
  runtime::log_warning("connection {}: cannot subscribe to stream '{}': {}",
                       shared_.connection.client.name(), stream_name(), error.text);
  respond(code_of_subscription_error(error));
  shared_.destroy(request_.subscription);
}

void Subscription::on_joined(const Result<void>& result) {
  if (!result) return refuse(result.error());
  respond(Code::ok);
}

void Subscription::on_activated() {
  send_update(true);
}

void Subscription::on_deactivated() {
  reader_.reset();
  retry_start_.reset();
  follows_from_.reset();
  ++start_number_;
  send_update(false);
}

// The MetadataUpdate makes the client subscribe again, and that gets the error.
void Subscription::on_excluded(const Error&) {
  shared_.connection.drop_stream(stream_name());
}

void Subscription::on_declared_dead() {
  if (membership_) membership_->on_declared_dead();
}

void Subscription::send_update(bool is_active) {
  is_active_ = is_active;
  update_ = {++shared_.last_correlation,
             context().reactor().now() + shared_.connection.settings.request_timeout};
  shared_.connection.output.send(
      ConsumerUpdate{update_->correlation, request_.subscription, is_active});
}

// As in RabbitMQ, the response's code is ignored.
void Subscription::on_consumer_update(const ConsumerUpdateResponse& response) {
  if (!update_ || update_->correlation != response.correlation) return;
  update_.reset();
  if (is_active_)
    return find_start(response.start.type == OffsetType::none ? request_.start : response.start);
  shared_.offsets.flush(stream_);
  membership_->release();
}

// Reading from the beginning needs no leader.
void Subscription::find_start(OffsetSpec start) {
  if (is_compacted_ && !follows_from_) return find_end(start);
  if (start.type == OffsetType::first) return start_reading(Ordinal(0));
  shared_.find_start(
      stream_, start,
      guard_.guard([this, start, number = start_number_](const Result<Ordinal>& offset) {
        if (number == start_number_) on_start_found(start, offset);
      }));
}

// A subscription gets the replaced messages that follow the present end of a compacted stream. One
// that names an offset is resuming, and gets them from there, even below the oldest current one.
void Subscription::find_end(OffsetSpec start) {
  const auto found = [this, start, number = start_number_](const Result<Ordinal>& end) {
    if (number != start_number_) return;
    if (!end) return on_start_found(start, end);
    follows_from_ = start.type == OffsetType::offset ? std::min(*end, Ordinal(start.value)) : *end;
    if (start.type == OffsetType::offset) return start_reading(*follows_from_);
    find_start(start);
  };
  shared_.find_start(stream_, {OffsetType::next}, guard_.guard(found));
}

void Subscription::on_start_found(OffsetSpec start, const Result<Ordinal>& offset) {
  if (offset) return start_reading(*offset);
  if (!has_responded_) return refuse(offset.error());
  retry_start_ = start;
  on_read_error(offset.error());
}

void Subscription::start_reading(Ordinal from) {
  service::WorkBudget& budget = shared_.connection.client.work_budget();
  reader_ = std::make_unique<ChunkReader>(
      ChunkReader::Ports{context().log(), context().converter(), context().memory_waiters(),
                         shared_.slots, context().memory(), [&budget] { budget.touch(); },
                         [this](const Error& error) { on_read_error(error); },
                         std::string(stream_name()), shared_.connection.frame_max},
      stream_, from, options_.filter, follows_from_);
  respond(Code::ok);
  budget.touch();
}

void Subscription::on_read_error(const Error& error) {
  if (error.code == ReplyCode::not_found) return shared_.connection.drop_stream(stream_name());
  if (error.code == ReplyCode::frame_error) {
    shared_.failure = fmt::format("cannot read stream '{}': {}", stream_name(), error.text);
    shared_.connection.client.work_budget().touch();
  } else if (!std::exchange(has_logged_error_, true)) {
    runtime::log_warning("connection {}: cannot read stream '{}', and will keep trying: {}",
                         shared_.connection.client.name(), stream_name(), error.text);
  }
}

bool Subscription::add_credit(std::uint16_t credit) {
  credit_ += credit;
  shared_.connection.client.work_budget().touch();
  return !membership_ || (is_active_ && !update_);
}

bool Subscription::send_chunks(std::uint32_t page_bytes) {
  if (!reader_ || credit_ == 0 || reader_->is_waiting()) return false;
  if (membership_ && !membership_->may_read()) return false;
  // A page that was read before the pause waits too.
  const catalog::QueueInfo* info = context().catalog().queue(stream_);
  if (info != nullptr && info->pause) return false;
  std::size_t bytes = 0;
  std::uint64_t records = 0;
  while (credit_ > 0 && bytes < subscription_share_bytes && shared_.sender.is_done()) {
    std::optional<Chunk> chunk = reader_->take(page_bytes);
    if (!chunk) break;
    bytes += chunk_header_bytes + chunk->header.data_bytes;
    records += chunk->header.records;
    --credit_;
    shared_.sender.send(request_.subscription, stream_, *std::move(chunk));
  }
  if (records == 0) return false;
  has_logged_error_ = false;
  flow_.add(inspect::LogFlow::consumed, context().traffic().now(), records);
  shared_.stats.count(metrics::Flow::deliver_no_ack, stream_, records);
  return true;
}

void Subscription::on_tick(BootTime now) {
  if (reader_) reader_->on_tick(now);
  if (const auto start = std::exchange(retry_start_, std::nullopt)) find_start(*start);
  if (update_ && now >= update_->deadline)
    shared_.failure = fmt::format(
        "the single active consumer of stream '{}' did not answer a consumer update within {} ms",
        stream_name(), shared_.connection.settings.request_timeout.count());
}

inspect::LogSubscription Subscription::describe(const metrics::Moments& moments) const {
  inspect::LogSubscription row;
  row.id = request_.subscription;
  row.stream = stream_;
  row.credits = credit_;
  if (reader_) row.position.next = reader_->position().value;
  row.position.active = is_active_;
  row.group = options_.group.value_or("");
  for (const auto& [key, value] : request_.properties)
    row.properties.push_back({key, "longstr", value});
  row.flow = flow_.read(moments);
  return row;
}

}  // namespace warren::stream_protocol
