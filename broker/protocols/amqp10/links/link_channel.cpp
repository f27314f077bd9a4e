#include "broker/protocols/amqp10/links/link_channel.h"

#include <memory>
#include <utility>

namespace warren::amqp10 {

LinkChannel::LinkChannel(Link& link, service::PublishSink& publishes)
    : link_(link), channel_(client(), link.channel_number(), {*this, publishes, *this}) {}

LinkChannel::LinkChannel(Link& link, service::DeliverySink& deliveries)
    : link_(link), channel_(client(), link.channel_number(), {*this, *this, deliveries}) {}

const catalog::QueueInfo* LinkChannel::find_queue(const std::string& name) const {
  return client().context().catalog().queue(client().login().vhost(), name);
}

Checked<void> LinkChannel::ensure_queue(const std::string& name, const WithQueue& then) {
  if (find_queue(name) != nullptr) return then(name);
  return checked(channel_.topology().declare_queue(
      {.name = name, .durable = true, .wants_counts = false},
      [this, then](const service::DeclaredQueue& queue) { link_.check(then(queue.name)); }));
}

Checked<void> LinkChannel::create_temporary_queue(const WithQueue& then,
                                                  amqp::FieldTable arguments) {
  const auto declared = [this, then](const service::DeclaredQueue& queue) {
    if (const catalog::QueueInfo* info = find_queue(queue.name)) temporary_queue_ = info->id;
    link_.check(then(queue.name));
  };
  return checked(channel_.topology().declare_queue({.exclusive = true,
                                                    .arguments = std::move(arguments),
                                                    .wants_counts = false,
                                                    .name_prefix = catalog::dynamic_queue_prefix},
                                                   declared));
}

void LinkChannel::attempt(const std::function<Result<void>()>& call, const OnError& on_error) {
  on_error_ = on_error;
  if (const Result<void> result = call(); !result) on_error(result.error());
}

void LinkChannel::on_refused(const Error& error, Cause cause) {
  if (cause == Cause::call && on_error_) return std::exchange(on_error_, nullptr)(error);
  link_.fail(failure_of(error));
}

void LinkChannel::close(const std::function<void()>& done) {
  const auto one_done = [left = std::make_shared<int>(temporary_queue_ ? 2 : 1), done] {
    if (--*left == 0) done();
  };
  client().parts().cancel(link_.channel_number());
  channel_.close(false, one_done);
  if (temporary_queue_)
    client().exclusive_queues().remove(temporary_queue_, client().closes().begin(one_done));
}

JmsType jms_type_of(const Symbols& capabilities) {
  if (has_symbol(capabilities, "topic")) return JmsType::topic;
  if (has_symbol(capabilities, "temporary-topic")) return JmsType::temporary_topic;
  if (has_symbol(capabilities, "temporary-queue")) return JmsType::temporary_queue;
  return has_symbol(capabilities, "queue") ? JmsType::queue : JmsType::none;
}

Value temporary_node_properties() {
  static const std::string encoded = [] {
    std::string bytes;
    Writer writer(bytes);
    const auto map = writer.begin_map();
    writer.symbol("lifetime-policy");
    writer.end(writer.begin_composite(Descriptor::delete_on_close));
    writer.symbol("supported-dist-modes").symbol("move");
    writer.end(map);
    return bytes;
  }();
  return Value::of(encoded);
}

}  // namespace warren::amqp10
