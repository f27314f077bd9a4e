#include "broker/perf/protocols/stream_clients.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/records/entries.h"
#include "broker/stream_client/node_pool.h"

namespace warren::perf {

namespace {

using stream_client::BlockingClient;
using StreamConnection = stream_client::Connection;

// A record is an AMQP 1.0 data section: these bytes, the size of the body (u32), and the body.
constexpr std::string_view data_section_start("\x00\x53\x75\xb0", 4);
constexpr std::size_t data_section_bytes = data_section_start.size() + 4;
constexpr stream_client::PublisherId only_publisher{0};
constexpr stream_client::SubscriptionId only_subscription{0};
constexpr std::uint16_t default_chunk_credit = 10;

auto connect_for_stream(boost::asio::io_context& io, const Uri& uri, const std::string& stream,
                        bool any_replica) {
  return stream_client::connect_to_stream(io, {.name = "warren-perf"}, uri, stream, any_replica);
}

class StreamProducer final : public Producer {
 public:
  StreamProducer(boost::asio::io_context& io, const Options& options, Tally& tally,
                 Schedule schedule, std::uint64_t limit)
      : Producer(io, options, tally, schedule, limit), io_(io) {}

  std::string open(const Uri& uri, const std::string& queue) override {
    auto connected = connect_for_stream(io_, uri, queue, false);
    if (!connected) return connected.error().text;
    client_ = *std::move(connected);
    records_per_frame_ = options().batch;
    const std::size_t frame_max = client_->connection().frame_max();
    while (frame_max > 0 && records_per_frame_ > 0 &&
           StreamConnection::publish_frame_bytes(records_per_frame_,
                                                 records_per_frame_ * record_bytes()) > frame_max)
      --records_per_frame_;
    if (records_per_frame_ == 0) return "--size exceeds the broker's largest frame";
    client_->set_handlers(handlers());
    const auto declared = client_->declare_publisher(only_publisher, "", queue);
    return declared ? "" : declared.error().text;
  }

 private:
  StreamConnection::Handlers handlers() {
    return {
        .on_confirmed =
            [this](auto, std::span<const std::uint64_t> ids) {
              for (std::size_t first = 0, end = 0; first < ids.size(); first = end) {
                for (end = first + 1; end < ids.size() && ids[end] == ids[end - 1] + 1;)
                  ++end;
                on_confirm(ids[first], ids[end - 1], true);
              }
            },
        .on_refused = [this](auto, std::uint64_t id, const auto&) { on_confirm(id, id, false); },
        .on_stream_lost = [this](auto) { on_failure("the stream is no longer available"); },
        .on_read = [this] { pump(); },
        .on_written = [this](auto) { pump(); },
        .on_closed = [this](const stream_client::CloseReason& why) { on_failure(why.summary); }};
  }

  amqp_client::BasicConnection& connection() const override { return client_->connection(); }
  std::size_t record_bytes() const { return data_section_bytes + options().size; }

  void write(const Bytes& body) override {
    records_.raw(data_section_start);
    records_.u32_be(static_cast<std::uint32_t>(body.size()));
    records_.raw(body.view());
    if (records_.size() == records_per_frame_ * record_bytes()) finish_frame();
  }

  void finish_frame() override {
    if (records_.size() == 0) return;
    std::string bytes = records_.take();
    views_.clear();
    for (std::size_t at = 0; at < bytes.size(); at += record_bytes())
      views_.push_back(std::string_view(bytes).substr(at, record_bytes()));
    client_->connection().publish(only_publisher, next_id_, views_);
    next_id_ += views_.size();
    bytes.clear();
    records_ = ByteWriter(std::move(bytes));
  }

  boost::asio::io_context& io_;
  std::shared_ptr<BlockingClient> client_;
  std::size_t records_per_frame_ = 0;
  ByteWriter records_;  // of the next frame
  std::vector<std::string_view> views_;
  std::uint64_t next_id_ = 1;
};

class StreamConsumer final : public Consumer {
 public:
  StreamConsumer(boost::asio::io_context& io, const Options& options, Tally& tally)
      : Consumer(options, tally), io_(io) {}

  // Without credit, nothing is delivered before the measurement begins.
  std::string open(const Uri& uri, const std::string& queue) override {
    auto connected = connect_for_stream(io_, uri, queue, true);
    if (!connected) return connected.error().text;
    client_ = *std::move(connected);
    client_->set_handlers(
        {.on_chunk = [this](auto, const stream_client::Chunk& chunk) { take(chunk); },
         .on_stream_lost = [this](auto) { tally_.failure = "consumer: the stream is gone"; },
         .on_closed = [this](const auto& why) { tally_.failure = "consumer: " + why.summary; }});
    using Kind = stream_client::Start::Kind;
    const Kind kind = options_.offset == "first"  ? Kind::first
                      : options_.offset == "last" ? Kind::last_chunk
                                                  : Kind::next;
    const auto subscribed = client_->subscribe(only_subscription, queue, {.kind = kind}, 0);
    return subscribed ? "" : subscribed.error().text;
  }
  void start() override {
    client_->connection().add_credit(
        only_subscription, options_.prefetch > 0 ? options_.prefetch : default_chunk_credit);
    client_->connection().flush();
  }
  void close() override { client_->connection().close(); }

 private:
  void acknowledge() override {}

  // The latency is that of a chunk's first record, which has waited longest.
  void take(const stream_client::Chunk& chunk) {
    std::string_view entries = chunk.data;
    const auto first = records::take_entry(entries);
    if (first && !first->is_packed && first->data.starts_with(data_section_start))
      on_body_start(first->data.substr(std::min(data_section_bytes, first->data.size())));
    tally_.consumed += chunk.records;
    client_->connection().add_credit(only_subscription, 1);
  }

  boost::asio::io_context& io_;
  std::shared_ptr<BlockingClient> client_;
};

}  // namespace

std::unique_ptr<Producer> make_stream_producer(boost::asio::io_context& io, const Options& options,
                                               Tally& tally, Schedule schedule,
                                               std::uint64_t limit) {
  return std::make_unique<StreamProducer>(io, options, tally, schedule, limit);
}

std::unique_ptr<Consumer> make_stream_consumer(boost::asio::io_context& io, const Options& options,
                                               Tally& tally) {
  return std::make_unique<StreamConsumer>(io, options, tally);
}

}  // namespace warren::perf
