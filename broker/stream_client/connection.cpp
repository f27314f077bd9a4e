#include "broker/stream_client/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <type_traits>

#include "broker/protocols/stream_protocol/codec/chunk.h"
#include "broker/protocols/stream_protocol/codec/publish.h"
#include "broker/records/entries.h"

namespace warren::stream_client {

namespace {

namespace wire = stream_protocol;
using wire::Code;
using wire::Key;

Failure failure_of(Code code) {
  return {std::to_underlying(code), std::string(wire::describe(code))};
}

template <typename Command>
std::optional<Command> decode_content(std::string_view content) {
  return wire::decode<Command>({.version = 1, .content = content});
}

// Zero means no limit.
std::uint32_t lower_limit(std::uint32_t a, std::uint32_t b) {
  return a == 0 || b == 0 ? std::max(a, b) : std::min(a, b);
}

Answer<StreamNodes> nodes_of(const wire::MetadataResponse& response) {
  if (response.streams.size() != 1) return std::unexpected(Failure{0, "malformed metadata"});
  const wire::StreamMetadata& stream = response.streams.front();
  if (stream.code != Code::ok) return std::unexpected(failure_of(stream.code));
  StreamNodes nodes;
  for (const wire::Broker& broker : response.brokers) {
    const Address address{broker.host, static_cast<std::uint16_t>(broker.port)};
    if (broker.reference == stream.leader) nodes.leader = address;
    if (std::ranges::count(stream.replicas, broker.reference) > 0)
      nodes.replicas.push_back(address);
  }
  return nodes;
}

// A replica's committed id may be unset for a moment after it has restarted.
std::optional<ChunkRange> range_of(const wire::StreamStatsResponse& response) {
  std::int64_t first = 0, last = -1;
  for (const auto& [name, value] : response.statistics) {
    if (name == "first_chunk_id") first = std::max<std::int64_t>(value, 0);
    if (name == "committed_chunk_id" || name == "last_chunk_id") last = std::max(last, value);
  }
  if (last < 0) return std::nullopt;
  return ChunkRange{static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last)};
}

Address advertised_by(const wire::OpenResponse& response) {
  Address address{
      std::string(wire::find_property(response.properties, "advertised_host").value_or(""))};
  const std::string_view port =
      wire::find_property(response.properties, "advertised_port").value_or("");
  std::from_chars(port.data(), port.data() + port.size(), address.port);
  return address;
}

}  // namespace

Connection::Connection(const boost::asio::any_io_executor& executor, Options options)
    : BasicConnection(executor, {.normal_bytes = options.normal_read_bytes}),
      options_(std::move(options)) {}

template <typename Command>
void Connection::send(const Command& command) {
  frame_.clear();
  wire::encode(frame_, command);
  output().append(frame_);
}

// `convert` makes the reply's value from a successful response.
template <typename Response, typename Request, typename Value, typename Convert>
void Connection::ask(Request request, Reply<Value> reply, Convert convert) {
  if (state() == State::closed)
    return reply(std::unexpected(Failure{0, "the connection is closed"}));
  request.correlation = ++last_correlation_id_;
  pending_[request.correlation] = [reply = std::move(reply),
                                   convert](const Answer<std::string_view>& content) {
    if (!content) return reply(std::unexpected(content.error()));
    if constexpr (!std::is_same_v<Response, wire::MetadataResponse>) {
      // A refusal may lack the other fields.
      const auto head = decode_content<wire::Response>(content->substr(0, 6));
      if (head && head->code != Code::ok) return reply(std::unexpected(failure_of(head->code)));
    }
    const std::optional<Response> response = decode_content<Response>(*content);
    if (!response) return reply(std::unexpected(Failure{0, "the response is malformed"}));
    reply(convert(*response));
  };
  send(request);
  flush();
}

template <typename Request>
void Connection::ask(Request request, Reply<> reply) {
  ask<wire::Response>(std::move(request), std::move(reply), [](const auto&) { return Answer<>(); });
}

void Connection::find_nodes(std::string_view stream, Reply<StreamNodes> reply) {
  ask<wire::MetadataResponse>(wire::Metadata{0, {std::string(stream)}}, std::move(reply), nodes_of);
}

void Connection::find_chunks(std::string_view stream, Reply<std::optional<ChunkRange>> reply) {
  ask<wire::StreamStatsResponse>(wire::StreamStats{0, std::string(stream)}, std::move(reply),
                                 range_of);
}

void Connection::create(std::string_view stream, const Properties& arguments, Reply<> reply) {
  ask(wire::Create{0, std::string(stream), arguments}, std::move(reply));
}

void Connection::remove(std::string_view stream, Reply<> reply) {
  ask(wire::Delete{0, std::string(stream)}, std::move(reply));
}

void Connection::declare_publisher(PublisherId id, std::string_view name, std::string_view stream,
                                   Reply<> reply) {
  ask(wire::DeclarePublisher{0, std::to_underlying(id), std::string(name), std::string(stream)},
      std::move(reply));
}

void Connection::delete_publisher(PublisherId id, Reply<> reply) {
  ask(wire::DeletePublisher{0, std::to_underlying(id)}, std::move(reply));
}

void Connection::query_sequence(std::string_view name, std::string_view stream,
                                Reply<std::uint64_t> reply) {
  ask<wire::QueryPublisherSequenceResponse>(
      wire::QueryPublisherSequence{0, std::string(name), std::string(stream)}, std::move(reply),
      [](const auto& response) { return response.sequence; });
}

void Connection::subscribe(SubscriptionId id, std::string_view stream, Start start,
                           std::uint16_t credit, Reply<> reply) {
  wire::Subscribe request{0,
                          std::to_underlying(id),
                          std::string(stream),
                          {static_cast<wire::OffsetType>(start.kind), start.value},
                          credit};
  if (start.all_chunks) request.properties.emplace_back("chunk_selector", "all");
  ask(std::move(request), std::move(reply));
}

void Connection::unsubscribe(SubscriptionId id, Reply<> reply) {
  ask(wire::Unsubscribe{0, std::to_underlying(id)}, std::move(reply));
}

void Connection::query_offset(std::string_view name, std::string_view stream,
                              Reply<std::uint64_t> reply) {
  ask<wire::QueryOffsetResponse>(wire::QueryOffset{0, std::string(name), std::string(stream)},
                                 std::move(reply),
                                 [](const auto& response) { return response.offset; });
}

void Connection::publish(PublisherId id, std::uint64_t first_id,
                         std::span<const std::string_view> messages) {
  std::size_t bytes = 0;
  for (const std::string_view message : messages)
    bytes += message.size();
  frame_.clear();
  wire::begin_frame(frame_, wire::request(Key::publish));
  wire::WireWriter{frame_}(id, static_cast<std::uint32_t>(messages.size()));
  wire::end_frame(frame_, 0, publish_frame_bytes(messages.size(), bytes) - frame_.size());
  output().append(frame_);
  for (const std::string_view message : messages) {
    char* const head = output().claim(12);
    wire::store_big_endian(head, first_id++);
    wire::store_big_endian(head + 8, static_cast<std::uint32_t>(message.size()));
    output().append(message);
  }
}

void Connection::publish_entries(PublisherId id, std::span<const OutgoingEntry> entries) {
  std::vector<wire::PublishedEntry> published;
  published.reserve(entries.size());
  for (const OutgoingEntry& entry : entries)
    published.push_back({entry.id, entry.filter_value, entry.bytes});
  frame_.clear();
  wire::encode_publish(frame_, std::to_underlying(id), published);
  output().append(frame_);
}

void Connection::add_credit(SubscriptionId id, std::uint16_t chunks) {
  send(wire::Credit{std::to_underlying(id), chunks});
}

void Connection::store_offset(std::string_view name, std::string_view stream,
                              std::uint64_t offset) {
  send(wire::StoreOffset{std::string(name), std::string(stream), offset});
}

void Connection::write_greeting(const Uri& uri) {
  vhost_ = uri.vhost.value_or("/");
  wire::PeerProperties request{0, {{"product", "Warren"}, {"connection_name", options_.name}}};
  const Reply<> then = [this, uri](const Answer<>& answer) {
    if (!answer) return fail("the handshake failed: " + answer.error().text);
    log_in(uri);
  };
  ask<wire::PeerPropertiesResponse>(std::move(request), then,
                                    [](const auto&) { return Answer<>(); });
}

// The broker continues with Tune.
void Connection::log_in(const Uri& uri) {
  wire::SaslAuthenticate login{0, "PLAIN", '\0' + uri.account.user + '\0' + uri.account.password};
  if (uri.logs_in_by_certificate) login = {0, "EXTERNAL", ""};
  const Reply<> check = [this](const Answer<>& answer) {
    if (!answer) fail("the login was refused: " + answer.error().text);
  };
  const Reply<> then = [this, login, check](const Answer<>& answer) {
    if (!answer) return check(answer);
    ask(login, check);
  };
  ask<wire::SaslHandshakeResponse>(wire::SaslHandshake{}, then,
                                   [](const auto&) { return Answer<>(); });
}

bool Connection::handle_tune(std::string_view content) {
  const auto offer = decode_content<wire::Tune>(content);
  if (!offer || state() != State::opening) return false;
  const std::chrono::seconds heartbeat(lower_limit(
      offer->heartbeat_seconds, static_cast<std::uint32_t>(options_.heartbeat_interval.count())));
  frame_max_ = lower_limit(offer->frame_max, INT32_MAX);
  send(wire::Tune{offer->frame_max, static_cast<std::uint32_t>(heartbeat.count())});
  const Reply<Address> then = [this, heartbeat](const Answer<Address>& address) {
    if (!address) return fail(fmt::format("vhost '{}': {}", vhost_, address.error().text));
    advertised_ = *address;
    set_open();
    if (heartbeat.count() > 0) schedule_heartbeat({heartbeat, options_.max_silent_intervals});
  };
  ask<wire::OpenResponse>(wire::Open{0, vhost_}, then, advertised_by);
  return true;
}

void Connection::write_heartbeat() {
  send(wire::Heartbeat{});
}

void Connection::write_close() {
  ask(wire::Close{0, Code::ok, "done"}, [this](const Answer<>&) { fail("closed"); });
}

void Connection::parse(std::string_view& unread) {
  for (;;) {
    const std::uint64_t bytes = wire::frame_bytes(unread);
    if (bytes > options_.max_incoming_frame_bytes)
      return fail("the server does not use the stream protocol, or has sent too large a frame");
    if (bytes == 0 || bytes > unread.size()) return;
    if (!handle_frame(unread.substr(0, bytes)))
      return fail("the broker has sent a malformed or unexpected frame");
    if (is_paused()) return;
    unread.remove_prefix(bytes);
  }
}

bool Connection::handle_frame(std::string_view whole) {
  const wire::Frame frame = wire::split_frame(whole);
  if (frame.key == wire::request(Key::deliver)) return handle_delivery(whole);
  if (frame.key == wire::PublishConfirm::key) return handle_confirms(frame.content);
  if (frame.key == wire::PublishError::key) return handle_refusals(frame.content);
  if (frame.key == wire::Tune::key) return handle_tune(frame.content);
  if (frame.key == wire::Close::key) return handle_close(frame.content);
  // Credit is refused only for a subscription that has ended.
  if (frame.key == wire::Heartbeat::key || frame.key == wire::CreditResponse::key) return true;
  if ((std::to_underlying(frame.key) & wire::response_bit) != 0)
    return handle_response(frame.content);
  const auto update = wire::decode<wire::MetadataUpdate>(frame);
  if (frame.key != wire::MetadataUpdate::key || !update) return false;
  if (handlers_.on_stream_lost) handlers_.on_stream_lost(update->stream);
  return true;
}

bool Connection::handle_delivery(std::string_view whole) {
  const std::optional<wire::Deliver> deliver = wire::decode_deliver(wire::split_frame(whole));
  if (!deliver) return false;
  const wire::ChunkHeader& header = deliver->head.chunk;
  if (records::checksum_of(deliver->entries) != header.checksum) {
    fail(fmt::format("the chunk at offset {} has a wrong checksum", header.first_offset));
  } else if (handlers_.on_chunk) {
    handlers_.on_chunk(SubscriptionId{deliver->head.subscription},
                       {.first_offset = header.first_offset,
                        .records = header.records,
                        .entries = header.entries,
                        .timestamp_ms = static_cast<std::uint64_t>(header.timestamp_ms),
                        .data = deliver->entries,
                        .has_filter_values = header.filter_bytes > 0,
                        .is_internal = header.type != 0});
  }
  return true;
}

bool Connection::handle_confirms(std::string_view content) {
  wire::WireReader in(content);
  const PublisherId publisher{in.number<std::uint8_t>()};
  const std::size_t count = in.number<std::uint32_t>();
  if (!in.ok() || in.rest().size() != count * sizeof(std::uint64_t)) return false;
  confirmed_.resize(count);
  for (std::uint64_t& id : confirmed_)
    id = in.number<std::uint64_t>();
  if (handlers_.on_confirmed) handlers_.on_confirmed(publisher, confirmed_);
  return true;
}

bool Connection::handle_refusals(std::string_view content) {
  const auto refusals = decode_content<wire::PublishError>(content);
  if (!refusals) return false;
  for (const auto& [id, code] : refusals->errors)
    if (handlers_.on_refused && state() != State::closed)
      handlers_.on_refused(PublisherId{refusals->publisher}, id, failure_of(code));
  return true;
}

bool Connection::handle_response(std::string_view content) {
  const auto pending = pending_.extract(wire::WireReader(content).number<std::uint32_t>());
  if (pending) pending.mapped()(content);
  return !pending.empty();
}

bool Connection::handle_close(std::string_view content) {
  const auto request = decode_content<wire::Close>(content);
  if (!request) return false;
  frame_.clear();
  wire::encode(frame_, wire::Response{request->correlation}, wire::response(Key::close));
  output().append(frame_);
  flush();
  fail(
      fmt::format("closed by the broker: {} ({})", request->reason, wire::describe(request->code)));
  return true;
}

void Connection::on_read() {
  if (handlers_.on_read) handlers_.on_read();
}

void Connection::on_written(std::size_t bytes) {
  if (handlers_.on_written) handlers_.on_written(bytes);
}

void Connection::on_closed(const CloseReason& reason) {
  for (const auto& [id, pending] : std::exchange(pending_, {}))
    pending(std::unexpected(Failure{0, reason.summary}));
  if (handlers_.on_closed) handlers_.on_closed(reason);
}

}  // namespace warren::stream_client
