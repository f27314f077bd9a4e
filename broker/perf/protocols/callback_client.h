// CallbackClient: the base of warren-perf's MQTT and STOMP clients. It owns a CallbackConnection,
// and closes it on destruction. Lives on the run's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/perf/protocols/callback_connection.h"

namespace warren::perf {

class CallbackClient {
 public:
  CallbackClient(boost::asio::io_context& io, Tally& tally)
      : connection_(std::make_shared<CallbackConnection>(io, tally)) {}
  CallbackClient(const CallbackClient&) = delete;
  CallbackClient& operator=(const CallbackClient&) = delete;
  virtual ~CallbackClient() { connection_->close(); }

 protected:
  // Like CallbackConnection::connect(), with read() as the handler of input.
  std::string open_connection(const amqp_client::Uri& uri, std::function<void()> on_progress) {
    return connection_->connect(
        uri, {[this](std::string_view unread) { return read(unread); }, std::move(on_progress)});
  }

  const std::shared_ptr<CallbackConnection> connection_;

 private:
  virtual std::size_t read(std::string_view unread) = 0;
};

}  // namespace warren::perf
