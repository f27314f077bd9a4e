#include "broker/perf/protocols/amqp10_producer.h"

#include <algorithm>

#include "broker/amqp10_codec/message_encoder.h"

namespace warren::perf {

std::string Amqp10Producer::open(const Uri& uri, const std::string& queue) {
  using amqp_client::escaped;
  const std::string properties = encoded_properties(), body(options().size, ' ');
  const std::string sample =
      amqp10::encode_message({.properties = properties, .body = body, .annotate_route = false});
  prefix_ = sample.substr(0, sample.size() - body.size());
  const std::string parent =
      options().exchange.empty() ? "/queues" : "/exchanges/" + escaped(options().exchange);
  const auto on_settled = [this](const amqp_client::Settlement& range) {
    on_confirm(range.first, range.last, range.accepted);
  };
  const auto on_read = [this] {
    write_frames();
    pump();
  };
  const auto on_written = [this](std::size_t) {
    if (connection().unsent_bytes() == 0) pump();
  };
  return link_.open(
      uri, {.address = parent + "/" + escaped(queue), .presettled = options().confirm_window == 0},
      {.link = {.on_settled = on_settled}, .on_read = on_read, .on_written = on_written});
}

void Amqp10Producer::start() {
  Producer::start();
  link_.watch([this](const std::string& reason) { on_failure(reason); });
}

bool Amqp10Producer::has_credit() const {
  return unwritten_bytes_ == 0 && link_.connection().link().can_send();
}

void Amqp10Producer::write(const Bytes& body) {
  body_ = body;
  unwritten_bytes_ = prefix_.size() + body.size();
  write_frames();
}

void Amqp10Producer::write_frames() {
  amqp_client::Amqp10Link& link = link_.connection().link();
  while (unwritten_bytes_ > 0 && link.can_send()) {
    const std::size_t fitting = link.begin_frame(unwritten_bytes_, false);
    const std::size_t body_left = std::min(unwritten_bytes_, body_.size());
    const std::string_view head =
        std::string_view(prefix_).substr(prefix_.size() - (unwritten_bytes_ - body_left), fitting);
    link.out().append(head);
    link.out().append(body_.slice(body_.size() - body_left, fitting - head.size()));
    unwritten_bytes_ -= fitting;
  }
}

}  // namespace warren::perf
