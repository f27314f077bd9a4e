#include "tests/cluster/line_protocol/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/service/client_description.h"

namespace warren::line {

namespace {

constexpr std::size_t max_line_bytes = 4096, max_unsent_bytes = 1u << 20;
constexpr ChannelNumber only_channel{1};

// Removes the first word from `text`, and returns it.
std::string take_word(std::string_view& text) {
  std::string word(text.substr(0, text.find(' ')));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

}  // namespace

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts) {
  return [all = contexts.all()](net::Stream stream, net::ConnectionSlot slot, std::size_t reactor) {
    auto connection = std::make_shared<Connection>(all.at(reactor), all.at(reactor)->next_key(),
                                                   std::move(stream), std::move(slot));
    connection->start(connection);
    return connection;
  };
}

Connection::Connection(const std::shared_ptr<service::ReactorContext>& context, std::uint64_t key,
                       net::Stream stream, net::ConnectionSlot slot)
    : slot_(std::move(slot)),
      client_(context, key, stream.info().name(key), *this, service::Client::Kind::connection),
      input_budget_{16 * max_line_bytes, 16 * max_line_bytes},
      stream_(std::move(stream), context->io_reactor(), input_budget_,
              context->settings().stall_timeout) {
  stream_.input().set_max_frame_bytes(max_line_bytes);
}

void Connection::start(std::shared_ptr<Connection> self) {
  self_ = std::move(self);
  stream_.start(self_);
  if (slot_.is_over_limit()) on_ended({ReplyCode::not_allowed, "too many connections"});
}

bool Connection::is_paused() const {
  return closing_ || logging_in_ || (channel_ && channel_->is_busy()) || !has_room() ||
         client_.awaits_cluster() || !client_.work_budget().may_publish();
}

void Connection::on_input() {
  while (!is_paused()) {
    const std::string_view unread = stream_.input().unread();
    const std::size_t end = unread.substr(0, max_line_bytes).find('\n');
    if (end == unread.npos && unread.size() < max_line_bytes) return stream_.read();
    if (end == unread.npos) return on_ended({ReplyCode::frame_error, "the line is too long"});
    stream_.input().skip(end + 1);
    if (const Result<void> done = run(unread.substr(0, end)); !done) on_ended(done.error());
  }
}

Result<void> Connection::run(std::string_view line) {
  const std::string command = take_word(line);
  if (!channel_) {
    if (command != "LOGIN") return fail(ReplyCode::command_invalid, "log in first");
    log_in(line);
    return {};
  }
  const std::string argument = take_word(line);
  const auto reply_ok = [this](const auto&) { send("OK"); };
  if (command == "DECLARE")
    return channel_->topology().declare_queue({.name = argument, .durable = true}, reply_ok);
  if (command == "CONSUME") return channel_->subscriber().subscribe({.queue = argument}, reply_ok);
  if (command == "PUBLISH") {
    const std::string properties = amqp::encode_properties({});
    return channel_->publisher().publish(
        {.routing_key = argument, .raw_properties = properties, .body = Bytes(nullptr, line)},
        ++last_tag_);
  }
  if (command != "ACK") return fail(ReplyCode::command_invalid, "unknown command");
  std::uint64_t tag = 0;
  std::from_chars(argument.data(), argument.data() + argument.size(), tag);
  return channel_->subscriber().settle(DeliveryTag(tag), false, queue::SettleKind::ack);
}

void Connection::log_in(std::string_view arguments) {
  auth::Credentials credentials{take_word(arguments), take_word(arguments)};
  const auto entered = [this](const Result<void>& result) {
    if (!result) return on_ended(result.error());
    channel_.emplace(client_, only_channel, service::Channel::Sinks{*this, *this, *this});
    logging_in_ = false;
    send("OK");
  };
  logging_in_ = true;
  client_.login().log_in(
      std::move(credentials), stream_.info(),
      [this, entered, vhost = std::string(arguments)](const Result<void>& result) {
        if (!result) return on_ended({result.error().code, "login refused"});
        client_.login().enter(vhost, entered);
      });
}

void Connection::send(std::string_view line) {
  stream_.output().buffer().append(line);
  stream_.output().buffer().append("\n");
  written_bytes_ += line.size() + 1;
  client_.work_budget().touch();
}

void Connection::on_published(service::PublishTag, service::PublishResult result) {
  send(service::is_confirmed(result) ? "CONFIRMED" : "REJECTED");
}

bool Connection::has_room() const {
  return written_bytes_ - sent_bytes_ < max_unsent_bytes;
}

void Connection::deliver(const service::OutgoingMessage& outgoing) {
  send(fmt::format("MESSAGE {} {}", outgoing.tag.value, outgoing.delivery.content.body));
}

void Connection::on_turn_end() {
  stream_.write();
  on_input();
}

void Connection::on_written() {
  if (closing_ && stream_.output().size() == 0) return close();
  sent_bytes_ = stream_.output().sent_bytes();
  client_.on_sent(sent_bytes_);
  on_turn_end();
}

void Connection::describe(const service::ListingRequest& request,
                          service::ClientDescription& description) const {
  description.row.protocol = "line";
  description.row.state = channel_ ? "running" : "starting";
  description.row.peer_host = stream_.info().peer_host;
  description.row.peer_port = stream_.info().peer_port;
  if (channel_)
    description.channels.push_back(
        service::describe_channel(client_, *channel_, only_channel, request));
}

void Connection::on_ended(const Error& why) {
  if (closing_) return;
  send("CLOSED " + why.wire_text());
  release_client();
}

void Connection::release_client() {
  if (std::exchange(closing_, true)) return;
  if (channel_) channel_->close(false, [] {});
  client_.close([] {});
}

// It lives until the end of the turn, because the call may come from one of its parts.
void Connection::close() {
  if (!self_) return;
  release_client();
  stream_.close();
  client_.leave();
  slot_.release();
  client_.context().reactor().at_turn_end([gone = std::move(self_)] {});
}

}  // namespace warren::line
