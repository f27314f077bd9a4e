#include "broker/perf/protocols/stomp_clients.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "broker/perf/connection_options.h"
#include "broker/perf/protocols/callback_client.h"
#include "broker/protocols/stomp/codec/frame.h"

namespace warren::perf {

namespace {

// A destination escapes only the slashes in a name.
std::string destination_part(std::string_view name) {
  std::string escaped;
  for (const char& c : name)
    escaped += c == '/' ? std::string_view("%2F") : std::string_view(&c, 1);
  return escaped;
}

// Logs in and parses frames. A derived class handles those of its role.
class StompClient : public CallbackClient {
 public:
  using CallbackClient::CallbackClient;

 protected:
  std::string log_in(const Uri& uri, std::function<void()> on_progress = {}) {
    stomp::HeadWriter head = begin_frame("CONNECT");
    head.add("accept-version", "1.2").add("host", uri.vhost.value_or("/"));
    send(head.add("login", uri.account.user).add("passcode", uri.account.password));
    return open_connection(uri, std::move(on_progress));
  }

  stomp::HeadWriter begin_frame(std::string_view command) {
    head_.clear();
    return stomp::HeadWriter(head_, command, stomp::Version::v1_2);
  }
  void send(stomp::HeadWriter& head, const Bytes& body = {}) {
    head.end(body.size());
    connection_->output().append(head_);
    connection_->output().append(body);
    connection_->output().append(stomp::frame_end);
  }

 private:
  virtual void on_frame(const stomp::Head& head, std::string_view body) = 0;

  std::size_t read(std::string_view unread) override {
    if (const std::size_t padding = stomp::padding_bytes(unread); padding > 0) return padding;
    const auto head_bytes = parser_.parse(unread, frame_max, stomp::Version::v1_2);
    if (!head_bytes) connection_->fail("the broker sent a malformed frame");
    if (!head_bytes || *head_bytes == 0) return 0;
    const stomp::Head& head = parser_.head();
    const std::string_view rest = unread.substr(*head_bytes);
    const std::size_t size = head.content_length ? *head.content_length : rest.find('\0');
    if (size >= rest.size()) return 0;
    const std::string_view body = rest.substr(0, size);
    if (head.command == "ERROR")
      connection_->fail(fmt::format("{}: {}", head.find("message").value_or("ERROR"), body));
    else
      on_frame(head, body);
    return *head_bytes + size + 1;
  }

  stomp::HeadParser parser_;
  std::string head_;
};

class StompProducer final : public Producer, StompClient {
 public:
  StompProducer(boost::asio::io_context& io, const Options& options, Tally& tally,
                Schedule schedule, std::uint64_t limit)
      : Producer(io, options, tally, schedule, limit), StompClient(io, tally) {}

  std::string open(const Uri& uri, const std::string& queue) override {
    const std::string& exchange = options().exchange;
    destination_ = exchange.empty() ? "/amq/queue" : "/exchange/" + destination_part(exchange);
    destination_ += "/" + destination_part(queue);
    return log_in(uri, [this] { pump(); });
  }

 private:
  amqp_client::BasicConnection& connection() const override { return *connection_; }

  void write(const Bytes& body) override {
    stomp::HeadWriter head = begin_frame("SEND");
    head.add("destination", destination_);
    if (options().durable) head.add("persistent", "true");
    if (options().delay_ms > 0) head.add_number("x-delay", options().delay_ms);
    if (options().confirm_window > 0) head.add_number("receipt", ++last_receipt_);
    send(head, body);
  }

  void on_frame(const stomp::Head& head, std::string_view) override {
    if (head.command == "CONNECTED") return connection_->set_open();
    const std::string_view id = head.find("receipt-id").value_or("");
    if (const auto number = stomp::parse_number<std::uint64_t>(id))
      on_confirm(*number, *number, true);
  }

  std::string destination_;
  std::uint64_t last_receipt_ = 0;
};

class StompConsumer final : public Consumer, StompClient {
 public:
  StompConsumer(boost::asio::io_context& io, const Options& options, Tally& tally)
      : Consumer(options, tally), StompClient(io, tally) {}

  std::string open(const Uri& uri, const std::string& queue) override {
    destination_ = "/amq/queue/" + destination_part(queue);
    return log_in(uri);
  }
  void start() override {}
  void close() override { connection_->close(); }

 private:
  void subscribe() {
    stomp::HeadWriter head = begin_frame("SUBSCRIBE");
    head.add("destination", destination_).add("id", "1").add("receipt", "subscribed");
    head.add("ack", options_.auto_ack ? "auto" : "client");
    if (options_.prefetch > 0) head.add_number("prefetch-count", options_.prefetch);
    if (!options_.offset.empty()) head.add("x-stream-offset", options_.offset);
    send(head);
  }

  void acknowledge() override {
    send(begin_frame("ACK").add("id", last_ack_id_));
    connection_->flush();
  }

  void on_frame(const stomp::Head& head, std::string_view body) override {
    if (head.command == "CONNECTED") return subscribe();
    if (head.command == "RECEIPT") return connection_->set_open();
    if (head.find("redelivered") == "true") ++tally_.redelivered;
    last_ack_id_ = head.find("ack").value_or("");
    on_body_start(body);
    on_whole_message();
  }

  std::string destination_;
  std::string last_ack_id_;
};

}  // namespace

std::unique_ptr<Producer> make_stomp_producer(boost::asio::io_context& io, const Options& options,
                                              Tally& tally, Schedule schedule,
                                              std::uint64_t limit) {
  return std::make_unique<StompProducer>(io, options, tally, schedule, limit);
}

std::unique_ptr<Consumer> make_stomp_consumer(boost::asio::io_context& io, const Options& options,
                                              Tally& tally) {
  return std::make_unique<StompConsumer>(io, options, tally);
}

}  // namespace warren::perf
