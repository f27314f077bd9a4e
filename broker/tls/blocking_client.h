// BlockingClient: an outgoing connection, with or without TLS, whose steps block until a deadline.
// Any thread but a reactor's.
#pragma once

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <expected>
#include <string>
#include <vector>

#include "broker/tls/handshake.h"
#include "broker/tls/transport.h"

namespace warren::tls {

class BlockingClient {
 public:
  using Addresses = std::vector<Transport::Socket::endpoint_type>;
  struct Failure {
    std::string text;
    bool timed_out = false;
  };
  using Outcome = std::expected<void, Failure>;

  explicit BlockingClient(std::chrono::milliseconds timeout) { expire_after(timeout); }
  ~BlockingClient() { transport_.close(); }
  void expire_after(std::chrono::milliseconds timeout) {
    deadline_ = std::chrono::steady_clock::now() + timeout;
  }

  Outcome connect(const Addresses& addresses) {
    return run([&](Transport& transport, auto done) {
      boost::asio::async_connect(transport.socket(), addresses, done);
    });
  }
  Outcome handshake(const ClientOptions& options, const std::string& host) {
    async_connect(transport_, options, host, ComputeOn::executor,
                  [this](const HandshakeResult& result) {
                    if (!result) outcome_ = std::unexpected(Failure{result.error().text});
                  });
    return wait();
  }
  // `begin(transport, handler)` starts an Asio operation. A failure is final.
  template <typename Begin>
  Outcome run(Begin begin) {
    begin(transport_, [this](const Transport::ErrorCode& error, const auto&) {
      if (error) outcome_ = std::unexpected(Failure{error.message()});
    });
    return wait();
  }

 private:
  Outcome wait() {
    io_.restart();
    io_.run_until(deadline_);
    if (io_.stopped()) return outcome_;
    transport_.close();
    io_.run();
    return outcome_ = std::unexpected(Failure{"timed out", true});
  }

  boost::asio::io_context io_{1};
  Transport transport_{Transport::Socket(io_)};
  std::chrono::steady_clock::time_point deadline_;
  Outcome outcome_;
};

}  // namespace warren::tls
