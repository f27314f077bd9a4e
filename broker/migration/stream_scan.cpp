#include "broker/migration/stream_scan.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <chrono>

#include "broker/amqp_codec/wire.h"
#include "broker/tls/blocking_client.h"

namespace warren::migration {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Writer = amqp::WireWriter<std::string>;

constexpr std::chrono::seconds reply_timeout{20};
constexpr std::uint32_t largest_frame = 1u << 30;
constexpr std::uint16_t response_flag = 0x8000, code_ok = 1, chunks_in_flight = 10;

enum class Command : std::uint16_t {
  subscribe = 0x07,
  deliver = 0x08,
  credit = 0x09,
  peer_properties = 0x11,
  sasl_handshake = 0x12,
  sasl_authenticate = 0x13,
  tune = 0x14,
  open = 0x15
};

// The value is also used as the id of the subscription.
enum class Start : std::uint8_t { first = 1, last = 2 };

std::string encoded(std::string_view text) {
  std::string bytes;
  Writer(bytes).u16(static_cast<std::uint16_t>(text.size()));
  return bytes.append(text);
}

// A blocking client of the stream protocol. After the first error, all calls do nothing.
class Connection {
 public:
  explicit Connection(const Uri& broker) {
    connect(broker);
    call(Command::peer_properties, std::string(4, '\0'));
    call(Command::sasl_handshake, "");
    std::string login = encoded("PLAIN");
    Writer(login).long_string('\0' + broker.account.user + '\0' + broker.account.password);
    call(Command::sasl_authenticate, login);
    receive(std::to_underlying(Command::tune));
    send(Command::tune, std::string(8, '\0'));  // no frame limit, no heartbeats
    call(Command::open, encoded(broker.vhost.value_or("/")));
  }

  void subscribe(const std::string& stream, Start start, std::uint16_t credit) {
    std::string request;
    Writer writer(request);
    writer.u8(std::to_underlying(start));
    writer.raw(encoded(stream));
    writer.u16(std::to_underlying(start));
    writer.u16(credit);
    writer.u32(0);  // properties
    call(Command::subscribe, request);
  }

  void add_credit(Start subscription) {
    send(Command::credit, {static_cast<char>(subscription), '\0', '\1'});
  }

  void read_chunk(StreamScan& scan) {
    const std::string delivery = receive(std::to_underlying(Command::deliver));
    if (problem_.empty() && (delivery.empty() || !scan.add(std::string_view(delivery).substr(1))))
      problem_ = "a chunk is malformed";
  }

  const std::string& problem() const { return problem_; }

 private:
  void connect(const Uri& broker) {
    asio::io_context io;
    error_code error;
    tls::BlockingClient::Addresses addresses;
    for (const auto& found :
         tcp::resolver(io).resolve(broker.host, fmt::to_string(broker.port), error))
      addresses.emplace_back(found.endpoint());
    if (error) problem_ = error.message();
    if (problem_.empty()) finish_step(client_.connect(addresses));
    if (problem_.empty() && broker.tls) finish_step(client_.handshake(*broker.tls, broker.host));
  }

  void finish_step(const tls::BlockingClient::Outcome& step) {
    client_.expire_after(reply_timeout);
    if (step) return;
    problem_ = step.error().timed_out ? fmt::format("no answer in {} s", reply_timeout.count())
                                      : step.error().text;
  }

  void send(Command command, const std::string& content) {
    if (!problem_.empty()) return;
    std::string frame;
    Writer writer(frame);
    writer.u32(static_cast<std::uint32_t>(4 + content.size()));
    writer.u16(std::to_underlying(command));
    writer.u16(1);  // version
    writer.raw(content);
    finish_step(client_.run(
        [&](auto& stream, auto done) { asio::async_write(stream, asio::buffer(frame), done); }));
  }

  std::string read(std::size_t size) {
    if (size > largest_frame) problem_ = "this is not the stream protocol";
    if (!problem_.empty()) return {};
    std::string bytes(size, '\0');
    finish_step(client_.run(
        [&](auto& stream, auto done) { asio::async_read(stream, asio::buffer(bytes), done); }));
    return bytes;
  }

  // Returns the content of the next frame, which must have this key.
  std::string receive(std::uint16_t key) {
    std::string frame = read(amqp::WireReader(read(4)).u32());
    if (const std::uint16_t got = amqp::WireReader(frame).u16(); problem_.empty() && got != key)
      problem_ = fmt::format("unexpected command {:#x}", got);
    return frame.erase(0, 4);
  }

  void call(Command command, const std::string& content) {
    // Only one request is pending at a time, so the correlation id is always 0.
    send(command, std::string(4, '\0') + content);
    const std::string response = receive(std::to_underlying(command) | response_flag);
    amqp::WireReader reader(response);
    reader.u32();
    if (const std::uint16_t code = reader.u16(); problem_.empty() && code != code_ok)
      problem_ = fmt::format("command {:#x} was refused with code {:#x}",
                             std::to_underlying(command), code);
  }

  tls::BlockingClient client_{reply_timeout};
  std::string problem_;
};

}  // namespace

bool StreamScan::add(std::string_view chunk) {
  amqp::WireReader reader(chunk);
  reader.u16();  // magic, version and type
  const std::uint16_t entries = reader.u16();
  const std::uint32_t records = reader.u32();
  reader.raw(16);  // timestamp and epoch
  end = reader.u64() + records;
  reader.raw(16);  // checksum, lengths and reserved
  for (std::uint16_t entry = 0; entry < entries && reader.ok(); ++entry) {
    const bool is_batch = !reader.at_end() && (reader.rest().front() & 0x80) != 0;
    if (is_batch) {
      const bool is_compressed = (reader.u8() & 0x70) != 0;
      const std::uint16_t messages = reader.u16();
      if (is_compressed) compressed += messages;
      reader.u32();  // uncompressed size
    }
    reader.long_string();
  }
  return reader.ok();
}

Outcome<StreamScan> scan_stream(const Uri& broker, const std::string& stream) {
  Connection connection(broker);
  StreamScan last, all;
  connection.subscribe(stream, Start::last, 1);
  connection.read_chunk(last);
  connection.subscribe(stream, Start::first, chunks_in_flight);
  while (connection.problem().empty() && all.end < last.end) {
    connection.read_chunk(all);
    connection.add_credit(Start::first);
  }
  if (connection.problem().empty()) return all;
  return fault("port {} of {}: {}", broker.port, broker.host, connection.problem());
}

}  // namespace warren::migration
