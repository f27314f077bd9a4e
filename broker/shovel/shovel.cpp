#include "broker/shovel/shovel.h"

#include <fmt/chrono.h>

#include <ctime>

#include "broker/runtime/log.h"
#include "broker/shovel/bridge.h"
#include "broker/shovel/json_fields.h"

namespace warren::shovel {

namespace {

// Its ready messages. A queue that stands is taken as it is, whatever its arguments.
asio::awaitable<Outcome<std::uint64_t>> ensure_queue(Link& link, const End& end) {
  const Outcome<Look> look = co_await look_at(link, *end.queue);
  if (!look) co_return std::unexpected(look.error());
  if (look->refusal == 0) co_return look->messages;
  if (look->refusal != 404 || end.predeclared) co_return std::unexpected(look->reason);
  const auto made = co_await link.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = *end.queue, .durable = true, .arguments = end.queue_arguments});
  if (!made) co_return std::unexpected(made.error());
  co_return made->message_count;
}

// The name of a queue that hears the exchange for as long as the link lasts.
asio::awaitable<Outcome<std::string>> tap(Link& link, const End& end) {
  const auto made = co_await link.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.exclusive = true});
  if (!made) co_return std::unexpected(made.error());
  const auto bound = co_await link.call<amqp::QueueBindOk>(
      amqp::QueueBind{0, made->queue, *end.exchange, end.key.value_or("")});
  if (!bound) co_return std::unexpected(bound.error());
  co_return made->queue;
}

void describe(json::object& row, const std::string& side, const End& end, const Uri& uri) {
  row[side + "_uri"] = uri.shown();
  row[side + "_protocol"] = "amqp091";
  if (end.queue) row[side + "_queue"] = *end.queue;
  if (end.exchange) row[side + "_exchange"] = *end.exchange;
  if (end.key) row[side + "_exchange_key"] = *end.key;
}

}  // namespace

class Shovel::Work {
 public:
  Work(const asio::any_io_executor& executor, Identity identity, Definition definition,
       Localise localise)
      : identity_(std::move(identity)),
        definition_(std::move(definition)),
        localise_(std::move(localise)),
        bridge_(executor),
        remaining_(definition_.delete_after) {}

  static asio::awaitable<void> run(std::shared_ptr<Work> self) {
    while (!self->bridge_.is_winding_down()) {
      const Outcome<> ended = co_await self->attempt();
      if (self->bridge_.is_winding_down()) break;
      co_await self->bridge_.leave();
      self->finished_ = ended.has_value();
      if (self->finished_) break;
      self->fail(ended.error());
      if (self->definition_.reconnect_delay.count() == 0) break;
      const auto until = Clock::now() + self->definition_.reconnect_delay;
      while (!self->bridge_.is_winding_down() && Clock::now() < until)
        co_await self->bridge_.bell().wait(until);
    }
    self->bridge_.cut();
  }

  void stop() { bridge_.cut(); }
  bool is_finished() const { return finished_; }

  json::object status() {
    json::object row{{"timestamp", fmt::format("{:%F %T}", fmt::gmtime(since_))},
                     {"forwarded", forwarded_},
                     {"pending", bridge_.pending()},
                     {"remaining", "unlimited"},
                     {"remaining_unacked", "unlimited"},
                     {"state", reason_.empty() ? "starting" : "terminated"}};
    if (remaining_) row["remaining"] = row["remaining_unacked"] = *remaining_;
    if (!reason_.empty()) row["reason"] = reason_;
    if (!running_) return row;
    row["state"] = bridge_.destination().inbox().blocked ? "blocked" : "running";
    row["blocked_status"] = json::value(row["state"]);
    describe(row, "src", definition_.source, uri_of(definition_.source));
    describe(row, "dest", definition_.destination, uri_of(definition_.destination));
    return row;
  }

 private:
  // Every pair of a source's and a destination's address has its turn.
  const Uri& uri_of(const End& end) const {
    const std::size_t turn =
        &end == &definition_.source ? failures_ : failures_ / definition_.source.uris.size();
    return end.uris[turn % end.uris.size()];
  }

  Outcome<Uri> address_of(const End& end) const {
    return uri_of(end).host.empty() ? localise_(uri_of(end)) : uri_of(end);
  }

  void fail(const std::string& reason) {
    if (reason != reason_) {
      runtime::log_warning("shovel '{}' in vhost '{}' stands still: {}", identity_.name,
                           identity_.vhost, reason);
      since_ = std::time(nullptr);
    }
    reason_ = reason;
    ++failures_;
  }

  // The source's queue.
  asio::awaitable<Outcome<std::string>> declare() {
    if (definition_.destination.queue)
      if (auto made = co_await ensure_queue(bridge_.destination(), definition_.destination); !made)
        co_return fault("the destination: {}", made.error());
    const End& source = definition_.source;
    if (definition_.delete_after_queue_length) remaining_ = 0;
    if (!source.queue) co_return co_await tap(bridge_.source(), source);
    const auto length = co_await ensure_queue(bridge_.source(), source);
    if (!length) co_return fault("the source: {}", length.error());
    if (definition_.delete_after_queue_length) remaining_ = *length;
    co_return *source.queue;
  }

  asio::awaitable<Outcome<>> attempt() {
    const Outcome<Uri> from = address_of(definition_.source);
    const Outcome<Uri> to = address_of(definition_.destination);
    if (!from || !to) co_return std::unexpected(from ? to.error() : from.error());
    if (auto opened = co_await bridge_.open(*from, *to, "Shovel " + identity_.name); !opened)
      co_return opened;
    const Outcome<std::string> queue = co_await declare();
    if (!queue) co_return std::unexpected(queue.error());
    if (remaining_ == 0u) co_return Outcome<>();
    runtime::log_info("shovel '{}' in vhost '{}' runs", identity_.name, identity_.vhost);
    reason_.clear();
    since_ = std::time(nullptr);
    running_ = true;
    const Outcome<Ending> ending = co_await bridge_.carry(load_of(*queue));
    running_ = false;
    co_return without_value(ending);
  }

  Load load_of(const std::string& queue) {
    const Forwarding forwarding(identity_, definition_, uri_of(definition_.source),
                                uri_of(definition_.destination));
    return {.queue = queue,
            .arguments = definition_.consumer_arguments,
            .window = definition_.prefetch,
            .limit = remaining_,
            .mandatory = definition_.destination.queue.has_value(),
            .address =
                [forwarding](Message& message) {
                  forwarding.apply(message, static_cast<std::uint64_t>(std::time(nullptr)));
                  return true;
                },
            .count =
                [this](std::uint64_t more) {
                  forwarded_ += more;
                  if (remaining_) *remaining_ -= more;
                }};
  }

  const Identity identity_;
  const Definition definition_;
  const Localise localise_;
  Bridge bridge_;
  std::optional<std::uint64_t> remaining_;
  std::uint64_t forwarded_ = 0;
  std::size_t failures_ = 0;
  std::string reason_;  // why it stands still
  std::time_t since_ = std::time(nullptr);
  bool running_ = false, finished_ = false;
};

Shovel::Shovel(const asio::any_io_executor& executor, Identity identity, Definition definition,
               Localise localise)
    : work_(std::make_shared<Work>(executor, std::move(identity), std::move(definition),
                                   std::move(localise))) {}

asio::awaitable<void> Shovel::run() {
  return Work::run(work_);
}

Shovel::~Shovel() {
  if (work_) work_->stop();
}

bool Shovel::is_finished() const {
  return work_->is_finished();
}

json::object Shovel::status() const {
  return work_->status();
}

}  // namespace warren::shovel
