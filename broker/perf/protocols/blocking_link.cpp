#include "broker/perf/protocols/blocking_link.h"

#include <fmt/format.h>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/connection_options.h"

namespace warren::perf {

using amqp_client::Amqp10Connection;

BlockingLink::~BlockingLink() {
  if (connection_) connection_->close();
}

std::string BlockingLink::open(const amqp_client::Uri& uri, amqp_client::Amqp10Link::Options link,
                               Amqp10Connection::Handlers handlers) {
  handlers.on_closed = [this](const amqp_client::CloseReason& reason) {
    failure_ = reason.cause;
    if (on_failure_) on_failure_(failure_);
  };
  const Amqp10Connection::Options options{
      .handshake = {.product = "warren-perf", .name = "warren-perf", .max_frame_size = frame_max},
      .link = std::move(link),
      .read_sizes = {read_bytes, read_bytes}};
  connection_ =
      std::make_shared<Amqp10Connection>(io_.get_executor(), options, std::move(handlers));
  if (const auto resolved = amqp_client::open_blocking(io_, *connection_, uri); !resolved)
    failure_ = resolved.error();
  return failure_.empty() ? "" : fmt::format("{}:{}: {}", uri.host, uri.port, failure_);
}

void BlockingLink::watch(std::function<void(const std::string&)> on_failure) {
  on_failure_ = std::move(on_failure);
  if (!failure_.empty()) on_failure_(failure_);
}

}  // namespace warren::perf
