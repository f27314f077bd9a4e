// QueueLink: moves messages from an upstream queue to a federated queue while that queue's
// consumers wait for them. It creates nothing that must be deleted later. One thread.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/property_overlay.h"
#include "broker/amqp_codec/table.h"
#include "broker/federation/engine_terms.h"
#include "broker/federation/link.h"
#include "broker/federation/link_runner.h"
#include "broker/federation/queue/demand_tracker.h"
#include "broker/federation/queue/visit_headers.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::federation {

namespace {

// The engine asks the upstream for its backlog every five seconds, unless a backup has paused it.
constexpr std::chrono::seconds longest_silence{15};
// An idle link checks its permission rarely, because the upstream logs each check as an error.
constexpr int reconnect_delays_per_check = 60;
constexpr std::chrono::seconds longest_counted_delay{5};

// Warren and RabbitMQ name the queue's type when they refuse a consumer's priority.
bool is_refusal_of_stream(const std::string& error) {
  return error.ends_with("of queue type rabbit_stream_queue");
}

class QueueTransfer {
 public:
  QueueTransfer(LinkSpec spec, LinkContext context)
      : runner_(std::move(spec), std::move(context)),
        engine_(runner_.context().executor, runner_.context().budget, runner_.context().pool) {
    engine_.ask_for_native_frames();
  }

  static boost::asio::awaitable<void> run(std::shared_ptr<QueueTransfer> self) {
    if (self->runner_.is_stopping()) co_return;
    self->demand_ =
        std::make_shared<DemandTracker>(self->runner_.spec(), self->runner_.context(),
                                        [&event = self->engine_.event()] { event.notify(); });
    self->demand_->start();
    co_await self->runner_.run(std::bind_front(&QueueTransfer::attempt, self.get()));
  }

  void stop() {
    runner_.stop();
    engine_.abort();
  }
  LinkStatus status() {
    update_status();
    return runner_.status();
  }

 private:
  // It is closed while there is no transfer, or the transfer has lost its downstream.
  enum class Intake : std::uint8_t { closed, accepts, refuses };

  boost::asio::awaitable<shovel::Outcome<>> attempt(Route route) {
    shovel::Outcome<> done =
        co_await engine_.open(route.upstream, route.downstream, runner_.connection_name());
    if (done) done = co_await declare_upstream();
    while (done && !runner_.is_stopping()) {
      if (!demand_->wants_messages()) done = co_await check_read_permission();
      if (!done) break;
      intake_ = Intake::accepts;
      heard_at_ = shovel::Clock::now();
      done = shovel::without_value(co_await engine_.transfer(request_for(route)));
      intake_ = Intake::closed;
    }
    co_await engine_.disconnect();
    if (!done && is_refusal_of_stream(done.error()))
      co_return shovel::fault(
          "the upstream's queue '{}' is a stream, which a link cannot read: use a shovel",
          runner_.spec().source);
    if (!done) co_return std::unexpected(to_link_error(done.error()));
    co_return done;
  }

  // An existing queue is used whatever its arguments are.
  boost::asio::awaitable<shovel::Outcome<>> declare_upstream() {
    const LinkSpec& spec = runner_.spec();
    const auto found = co_await shovel::inspect_queue(engine_.source(), spec.source);
    if (!found) co_return shovel::fault("the upstream's queue: {}", found.error());
    if (found->refusal == 0) {
      runner_.set_backlog(found->messages);
      co_return shovel::Outcome<>();
    }
    if (found->refusal != 404) co_return shovel::fault("the upstream's queue: {}", found->reason);
    const Declaration& like = spec.declaration;
    const auto created = co_await engine_.source().call<amqp::QueueDeclareOk>(amqp::QueueDeclare{
        .queue = spec.source,
        .durable = like.durable,
        .auto_delete = like.auto_delete,
        .arguments =
            amqp::decode_table_fields(like.arguments_octets).value_or(amqp::FieldTable())});
    if (!created)
      co_return shovel::fault("the upstream's queue is missing, and cannot be declared: {}",
                              created.error());
    runner_.set_backlog(created->message_count);
    co_return shovel::Outcome<>();
  }

  // An idle link has no consumer, and a real one would take messages. Brokers check the permission
  // before the arguments, so this one is refused with either 403 or 406.
  boost::asio::awaitable<shovel::Outcome<>> check_read_permission() {
    shovel::Channel& upstream = engine_.source();
    const shovel::Outcome<> started =
        co_await upstream.subscribe({.queue = runner_.spec().source,
                                     .arguments = {{"x-priority", "permission check"}},
                                     .prefetch = 1});
    if (!started && (upstream.inbox().code != 406 || is_refusal_of_stream(started.error())))
      co_return shovel::fault("the upstream: {}", started.error());
    if (const shovel::Outcome<> reopened = co_await upstream.reopen(); !reopened)
      co_return shovel::fault("the upstream: {}", reopened.error());
    co_return shovel::Outcome<>();
  }

  shovel::TransferRequest request_for(const Route& route) {
    const LinkSpec& spec = runner_.spec();
    shovel::TransferRequest request{.queue = spec.source,
                                    .arguments = {{"x-priority", std::int64_t{-1}}},
                                    .consumer_tag = spec.upstream.consumer_tag,
                                    .window = spec.upstream.prefetch,
                                    .ack_mode = to_engine_mode(spec.upstream.ack_mode),
                                    .mandatory = true};
    request.has_demand = [this] {
      update_status();
      return demand_->wants_messages();
    };
    const auto delay =
        std::min<shovel::Clock::duration>(spec.upstream.reconnect_delay, longest_counted_delay);
    request.has_enough = [this,
                          check_at = shovel::Clock::now() + reconnect_delays_per_check * delay] {
      return !demand_->wants_messages() && shovel::Clock::now() >= check_at;
    };
    // AMQP does not tell whether a queue is auto-delete, but the two are usually declared alike.
    request.may_be_auto_delete = spec.declaration.auto_delete;
    request.forwards = [this, headers = VisitHeaders(route.shown_uri, spec.source,
                                                     engine_.destination().properties_limit())](
                           shovel::Message& message) mutable {
      readdress(message, headers);
      return true;
    };
    request.on_transferred = [this](std::uint64_t messages) {
      heard_at_ = shovel::Clock::now();
      runner_.count_transferred(messages);
    };
    request.on_backlog = [this](std::uint64_t messages) {
      heard_at_ = shovel::Clock::now();
      runner_.set_backlog(messages);
    };
    request.on_full = [this](bool is_full) {
      intake_ = is_full ? Intake::refuses : Intake::accepts;
      update_status();
    };
    request.reconnect = std::bind_front(&QueueTransfer::reconnect, this, route.downstream);
    return request;
  }

  void readdress(shovel::Message& message, VisitHeaders& headers) const {
    const LinkSpec& spec = runner_.spec();
    if (!spec.upstream.trust_user_id) {
      amqp::erase_user_id(message.properties);
      if (!message.native.empty()) amqp10::erase_user_id(message.native);
    }
    headers.apply(message.properties, {message.exchange, message.routing_key, message.redelivered});
    message.exchange.clear();
    message.routing_key = spec.name;
  }

  // The engine keeps the messages meanwhile, so the upstream does not redeliver them.
  boost::asio::awaitable<shovel::Outcome<>> reconnect(amqp_client::Uri downstream,
                                                      std::string reason) {
    intake_ = Intake::closed;
    runner_.set_error(to_link_error(std::move(reason)));
    const auto until = shovel::Clock::now() + runner_.spec().upstream.reconnect_delay;
    while (!engine_.is_stopping() && shovel::Clock::now() < until)
      co_await engine_.event().wait(until);
    co_return co_await engine_.reopen_destination(std::move(downstream), runner_.connection_name());
  }

  // A link that has failed stays so until it has the consumer that it needs, because the upstream
  // may refuse only that.
  void update_status() {
    if (intake_ == Intake::closed) return;
    if (intake_ == Intake::refuses)
      runner_.set_blocked("the federated queue refuses messages: it may be full or unavailable");
    else if (engine_.destination_end().is_blocked())
      runner_.set_blocked("this cluster has a resource alarm, which blocks publishers");
    else if (const std::string& problem = engine_.source_end().inbox().problem; !problem.empty())
      runner_.set_blocked(problem);
    else if (!demand_->problem().empty())
      runner_.set_blocked(demand_->problem());
    else if (shovel::Clock::now() > heard_at_ + longest_silence)
      runner_.set_blocked(engine_.allowance()->is_paused() ? "a backup has paused the link"
                                                           : "the upstream does not answer");
    else if (engine_.is_consuming() || !demand_->wants_messages())
      runner_.set_running();
  }

  LinkRunner runner_;
  shovel::TransferEngine engine_;
  std::shared_ptr<DemandTracker> demand_;
  Intake intake_ = Intake::closed;
  shovel::Clock::time_point heard_at_;  // the last sign that the upstream works
};

// The transfer lives until its coroutine has noticed the stop.
class QueueLink final : public Link {
 public:
  explicit QueueLink(std::shared_ptr<QueueTransfer> transfer) : transfer_(std::move(transfer)) {}
  ~QueueLink() override { transfer_->stop(); }
  QueueLink(const QueueLink&) = delete;
  QueueLink& operator=(const QueueLink&) = delete;

  boost::asio::awaitable<void> run() override { return QueueTransfer::run(transfer_); }
  LinkStatus status() const override { return transfer_->status(); }

 private:
  const std::shared_ptr<QueueTransfer> transfer_;
};

}  // namespace

std::unique_ptr<Link> make_queue_link(LinkSpec spec, LinkContext context) {
  return std::make_unique<QueueLink>(
      std::make_shared<QueueTransfer>(std::move(spec), std::move(context)));
}

}  // namespace warren::federation
