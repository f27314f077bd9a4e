// The link of a federated exchange. Each attempt transfers the messages of the upstream queue while
// an UpstreamBinder maintains that queue's bindings.
#include <algorithm>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp_codec/federation_hops.h"
#include "broker/catalog/level_6.h"
#include "broker/federation/engine_terms.h"
#include "broker/federation/exchange/hop_recorder.h"
#include "broker/federation/exchange/namesake_watch.h"
#include "broker/federation/exchange/queue_claim.h"
#include "broker/federation/exchange/upstream_binder.h"
#include "broker/federation/link_runner.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::federation {

namespace {

// A stalled link holds its messages. If the upstream took them back, the queues that are not full
// would get them twice. This is 24 days: zero means no timeout only to Warren.
constexpr std::int64_t link_consumer_timeout_ms = INT32_MAX;
// Most backups pause the links for a shorter time, which is not worth a warning for each.
constexpr std::chrono::seconds long_pause{10};
constexpr std::chrono::seconds claim_patience{5};
// A year. A far longer `expires` would overflow the clock.
constexpr std::int64_t longest_expiry_ms = 31'536'000'000;

ExchangeSite upstream_site(const amqp::FieldTable& properties, const Route& route,
                           const LinkSpec& spec) {
  const std::string name(properties.as_string("cluster_name").value_or(""));
  // An older Warren has an id too, which its upgraded nodes would not recognise in its name.
  const std::string_view default_id =
      properties.as_string("product") == "Warren" ? std::string_view() : name;
  return {name, route.upstream.vhost.value_or(""), spec.source,
          std::string(properties.as_string(amqp::cluster_id_property).value_or(default_id))};
}

// The running coroutine shares it, and may outlive the link.
class ExchangeTransfer {
 public:
  ExchangeTransfer(LinkSpec spec, LinkContext context)
      : runner_(std::move(spec), std::move(context)),
        record_(runner_.context().record),
        engine_(runner_.context().executor, runner_.context().budget, runner_.context().pool) {
    engine_.ask_for_native_frames();
  }

  static boost::asio::awaitable<void> run(std::shared_ptr<ExchangeTransfer> self) {
    co_await self->runner_.run([&self](Route route) { return self->attempt(std::move(route)); });
  }

  void stop() {
    runner_.stop();
    engine_.abort();
    if (claiming_) claiming_->abort();
    if (binder_) binder_->stop();
  }

  LinkStatus status() {
    update_status();
    return runner_.status();
  }

  void on_bindings(std::span<const catalog::Change<catalog::BindingInfo>> changes) {
    const auto binding_of = [](const catalog::BindingInfo& info) {
      return UpstreamBinding::of(info.routing_key, info.arguments.encoded());
    };
    // Additions come first, so that a binding that only changes its destination stays bound.
    for (const auto& change : changes)
      if (change.is != nullptr) bindings_.add(binding_of(*change.is));
    for (const auto& change : changes)
      if (change.was != nullptr) bindings_.remove(binding_of(*change.was));
    if (binder_) binder_->wake();
  }

 private:
  using Step = boost::asio::awaitable<shovel::Outcome<>>;

  Step attempt(Route route) {
    const shovel::Outcome<> ended = co_await connect_and_transfer(std::move(route));
    binder_.reset();
    refusal_.clear();
    reported_error_.clear();
    is_full_ = false;
    co_await engine_.disconnect();
    co_return std::unexpected(ended ? "the transfer has ended" : to_link_error(ended.error()));
  }

  Step connect_and_transfer(Route route) {
    if (auto opened =
            co_await engine_.open(route.upstream, route.downstream, runner_.connection_name());
        !opened)
      co_return opened;
    const auto names = co_await claim(route);
    if (!names) co_return std::unexpected(names.error());
    // A look at a queue renews its `x-expires`, which must be able to elapse.
    const std::chrono::milliseconds expiry(
        std::min(runner_.spec().upstream.expires_ms.value_or(0), longest_expiry_ms));
    NamesakeWatch namesakes(*names, record_.unread_queue, 2 * expiry);
    if (auto saved = co_await save_record(*names, namesakes.unread_queue()); !saved)
      co_return saved;
    if (runner_.is_stopping()) co_return shovel::fault("stopped");
    binder_ = std::make_unique<UpstreamBinder>(
        runner_, bindings_, route, *names, [this] { update_status(); },
        [&](CommandChannel& commands) { return check_namesakes(namesakes, commands, *names); });
    if (auto declared = co_await binder_->declare_queue(); !declared) co_return declared;
    using boost::asio::experimental::awaitable_operators::operator&&;
    co_return co_await (transfer(std::move(route), *names) && binder_->run());
  }

  CommandChannel::Pending<UpstreamNames> claim(Route route) {
    const LinkSpec& spec = runner_.spec();
    const LinkContext& context = runner_.context();
    const auto wanted = UpstreamNames::of(
        upstream_site(engine_.source().server_properties(), route, spec),
        {context.cluster_name, spec.vhost, spec.name, context.cluster_id}, record_.cluster_name);
    if (!wanted) co_return wanted;
    if (runner_.is_stopping()) co_return shovel::fault("stopped");
    const QueueTitle title = !record_.queue.empty()   ? QueueTitle::used
                             : context.inherits_queue ? QueueTitle::inherited
                                                      : QueueTitle::none;
    claiming_ =
        std::make_unique<CommandChannel>(std::make_shared<shovel::AsyncEvent>(context.executor),
                                         context.pool, route.upstream, runner_.connection_name());
    // Release 0.5.0 deletes the queue of a record that does not have the cluster's name.
    const bool may_rename = context.catalog()->allows(catalog::level_6);
    auto names = co_await claim_queue(*claiming_, *wanted, title, claim_patience, may_rename);
    claiming_.reset();
    if (names && names->queue() != wanted->queue())
      runner_.note_error(
          fmt::format("another cluster uses the upstream's queue '{}', so the link uses '{}'",
                      wanted->queue(), names->queue()));
    co_return names;
  }

  Step check_namesakes(NamesakeWatch& watch, CommandChannel& commands, UpstreamNames names) {
    const shovel::Outcome<> checked = co_await watch.check(commands);
    if (!checked || watch.unread_queue() == record_.unread_queue) co_return checked;
    co_return co_await save_record(std::move(names), watch.unread_queue());
  }

  Step save_record(UpstreamNames names, std::string unread_queue) {
    if (runner_.is_stopping()) co_return shovel::fault("stopped");
    LinkRecord record = record_;
    record.cluster_name = names.known_as();
    record.upstream_cluster = names.upstream().cluster;
    record.queue = names.queue();
    record.unread_queue = std::move(unread_queue);
    const shovel::Outcome<> saved = co_await runner_.context().save_record(record);
    if (saved) record_ = std::move(record);
    co_return saved;
  }

  Step transfer(Route route, UpstreamNames names) {
    const Upstream& settings = runner_.spec().upstream;
    HopRecorder recorder(names, route.shown_uri, settings);
    const auto result = co_await engine_.transfer(
        {.queue = names.queue(),
         .arguments = {{"x-consumer-timeout", link_consumer_timeout_ms}},
         .window = settings.prefetch,
         .ack_mode = to_engine_mode(settings.ack_mode),
         .may_fan_out = true,
         .forwards = [&](shovel::Message& message) { return forward(recorder, message); },
         .on_transferred = [this](std::uint64_t count) { runner_.count_transferred(count); },
         .on_full = [this](bool is_full) { on_full(is_full); },
         .reconnect =
             [&](std::string reason) {
               return reconnect(route.downstream, names.queue(), std::move(reason));
             }});
    // Each further attempt would count against the message's delivery limit at the upstream.
    if (has_oversized_message_) {
      refusal_ = fmt::format(
          "the headers of a message are too large to add x-received-from to them. Remove it from "
          "the front of the upstream's queue '{}', and restart the link",
          names.queue());
      update_status();
      while (!runner_.is_stopping())
        co_await engine_.event().wait(shovel::Clock::time_point::max());
    }
    binder_->stop();
    co_return shovel::without_value(result);
  }

  bool forward(HopRecorder& recorder, shovel::Message& message) {
    if (has_oversized_message_ || !recorder.may_forward(message)) return false;
    const HopRecorder::Verdict verdict = recorder.apply(message);
    if (verdict == HopRecorder::Verdict::repaired)
      runner_.note_error(
          "a message had an x-received-from header that is not an array. It was forwarded with "
          "that "
          "value in x-invalid-headers");
    if (verdict != HopRecorder::Verdict::too_large) return true;
    has_oversized_message_ = true;
    engine_.source_end().close("stopped");  // so that the message cannot be acknowledged
    return false;
  }

  void on_full(bool is_full) {
    is_full_ = is_full;
    refusal_.clear();
    update_status();
  }

  // Implements TransferRequest::reconnect.
  Step reconnect(amqp_client::Uri downstream, std::string queue, std::string reason) {
    refusal_ = std::move(reason);
    if (engine_.pending() > 0)
      refusal_ += fmt::format(
          ". The link keeps the message and retries, and later ones wait. Remove the cause, or "
          "pause the link and remove the message from the upstream's queue '{}'",
          queue);
    refusal_ = to_link_error(std::move(refusal_));
    update_status();
    const auto until = shovel::Clock::now() + runner_.spec().upstream.reconnect_delay;
    while (!runner_.is_stopping() && shovel::Clock::now() < until)
      co_await engine_.event().wait(until);
    co_return co_await engine_.reopen_destination(std::move(downstream), runner_.connection_name());
  }

  void update_status() {
    if (!binder_ || runner_.is_stopping()) return;
    if (binder_->is_displaced())
      return engine_.source_end().close("another cluster has taken over the link's queue");
    if (!engine_.allowance()->is_paused()) unpaused_at_ = shovel::Clock::now();
    const std::string& error = refusal_.empty() ? binder_->problem() : refusal_;
    if (error != reported_error_ && !error.empty()) runner_.set_error(error);
    reported_error_ = error;
    runner_.set_backlog(binder_->ready_messages() + engine_.pending() +
                        engine_.source_end().inbox().messages.size());
    if (!error.empty() || !binder_->is_complete() || !engine_.is_consuming()) return;
    if (const std::string& problem = engine_.source_end().inbox().problem; !problem.empty())
      runner_.set_blocked(problem);
    else if (binder_->is_overdue())
      runner_.set_blocked("the upstream does not answer");
    else if (shovel::Clock::now() > unpaused_at_ + long_pause)
      runner_.set_blocked("a backup has paused the link");
    else if (is_full_)
      runner_.set_blocked(
          "a queue behind the exchange refuses messages: it may be full or unavailable");
    else if (engine_.destination_end().is_blocked())
      runner_.set_blocked("this cluster has a resource alarm");
    else
      runner_.set_running();
  }

  LinkRunner runner_;
  LinkRecord record_;
  BindingTracker bindings_;
  shovel::TransferEngine engine_;
  std::unique_ptr<CommandChannel> claiming_;
  std::unique_ptr<UpstreamBinder> binder_;  // only while both ends are connected
  std::string refusal_;                     // why the link cannot publish its next message
  std::string reported_error_;
  shovel::Clock::time_point unpaused_at_ = shovel::Clock::now();
  bool is_full_ = false, has_oversized_message_ = false;
};

class ExchangeLink final : public Link {
 public:
  ExchangeLink(LinkSpec spec, LinkContext context)
      : transfer_(std::make_shared<ExchangeTransfer>(std::move(spec), std::move(context))) {}
  ~ExchangeLink() override { transfer_->stop(); }
  ExchangeLink(const ExchangeLink&) = delete;
  ExchangeLink& operator=(const ExchangeLink&) = delete;

  boost::asio::awaitable<void> run() override { return ExchangeTransfer::run(transfer_); }
  LinkStatus status() const override { return transfer_->status(); }
  void on_bindings(std::span<const catalog::Change<catalog::BindingInfo>> changes) override {
    transfer_->on_bindings(changes);
  }

 private:
  std::shared_ptr<ExchangeTransfer> transfer_;
};

}  // namespace

std::unique_ptr<Link> make_exchange_link(LinkSpec spec, LinkContext context) {
  return std::make_unique<ExchangeLink>(std::move(spec), std::move(context));
}

}  // namespace warren::federation
