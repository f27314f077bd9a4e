#include "broker/federation/exchange/upstream_binder.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/catalog/level_6.h"
#include "broker/federation/exchange/queue_claim.h"

namespace warren::federation {

namespace {

// One round trip carries this many binds. More would delay other links on the connection.
constexpr std::size_t commands_per_batch = 64;
// Besides its arguments, a bind has three short strings and a few numbers.
constexpr std::size_t bind_overhead_bytes = 800;

// AMQP cannot list bindings, so the link repeats them instead. Each is a write at the upstream. By
// default that happens every 90 s, or every 30 s if the link has had no message meanwhile.
constexpr std::uint64_t checks_per_idle_refresh = 6, checks_per_refresh = 18;
constexpr std::size_t bindings_per_refresh = 1024;

// A silent connection fails only after a minute, but the status should tell of it earlier.
constexpr std::chrono::seconds check_patience{10};
// The consumer of a node that has failed stays until the upstream misses its heartbeats.
constexpr std::chrono::seconds stale_consumer_patience{90};

shovel::Clock::duration check_interval(const Upstream& settings) {
  return std::clamp<shovel::Clock::duration>(settings.reconnect_delay, std::chrono::seconds(1),
                                             std::chrono::seconds(5));
}

std::unexpected<std::string> upstream_has_lost(std::string_view kind, std::string_view name) {
  return shovel::fault(
      "the upstream's {} '{}' was deleted, so the link misses messages until it has declared it "
      "again",
      kind, name);
}

std::unexpected<std::string> cannot(std::string_view action, std::string_view name,
                                    std::string_view reason) {
  return shovel::fault("cannot {} '{}' at the upstream: {}", action, name, reason);
}

}  // namespace

UpstreamBinder::UpstreamBinder(LinkRunner& runner, BindingTracker& bindings, const Route& route,
                               UpstreamNames names, std::function<void()> on_change, Check on_check)
    : runner_(runner),
      bindings_(bindings),
      names_(std::move(names)),
      on_change_(std::move(on_change)),
      on_check_(std::move(on_check)),
      event_(std::make_shared<shovel::AsyncEvent>(runner.context().executor)),
      commands_(event_, runner.context().pool, route.upstream, runner.connection_name()) {}

CommandChannel::Pending<> UpstreamBinder::declare_queue() {
  const std::string& queue = names_.queue();
  auto declared = co_await commands_.call<amqp::QueueDeclareOk>(
      names_.queue_declaration(runner_.spec().upstream));
  if (!declared && commands_.refusal() == 406 && declared.error().contains("inequivalent")) {
    runner_.note_error(fmt::format(
        "the upstream's queue keeps its earlier settings. To apply the new ones, delete it at the "
        "upstream while no messages are published: {}",
        declared.error()));
    declared = co_await commands_.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = queue, .passive = true});
  }
  if (!declared) co_return cannot("declare the queue", queue, declared.error());
  ready_messages_ = declared->message_count;
  // The claim is auto-delete, so this makes it end with the queue.
  const auto bound = co_await commands_.call<amqp::QueueBindOk>(
      amqp::QueueBind{.queue = queue, .exchange = names_.claim()});
  if (!bound && commands_.refusal() == 0) co_return cannot("bind the queue", queue, bound.error());
  // This keeps the claims of all lower numbers, so that a new cluster passes every queue in use.
  if (const auto previous = names_.previous()) {
    const auto chained = co_await commands_.call<amqp::ExchangeBindOk>(
        amqp::ExchangeBind{.destination = names_.claim(), .source = previous->claim()});
    if (!chained && commands_.refusal() == 0)
      co_return cannot("bind to the exchange", previous->claim(), chained.error());
  }
  co_return shovel::Outcome<>();
}

boost::asio::awaitable<void> UpstreamBinder::run() {
  while (!is_stopping_) {
    const shovel::Outcome<> done = co_await step();
    if (done || is_stopping_) continue;
    problem_ = done.error();
    letter_.reset();
    const bool had_worked = std::exchange(is_complete_, false);
    on_change_();
    if (had_worked) continue;
    const auto until = shovel::Clock::now() + runner_.spec().upstream.reconnect_delay;
    while (!is_stopping_ && shovel::Clock::now() < until)
      co_await event_->wait(until);
  }
}

void UpstreamBinder::stop() {
  is_stopping_ = true;
  commands_.abort();
}

bool UpstreamBinder::is_overdue() const {
  return shovel::Clock::now() > next_check_ + check_patience;
}

UpstreamBinder::Step UpstreamBinder::step() {
  if (!letter_) co_return co_await make_plan();
  if (shovel::Clock::now() >= next_check_) co_return co_await check();
  if (bindings_.has_due()) co_return co_await send_bindings();
  // The old exchange may have a binding that the new one was refused.
  if (!plan_.empty() && bindings_.refused_count() == 0) co_return co_await advance();
  report();
  if (runner_.spec().upstream.single_channel) commands_.release();
  co_await event_->wait(next_check_);
  co_return shovel::Outcome<>();
}

void UpstreamBinder::report() {
  is_complete_ = plan_.empty();
  has_switched_ |= is_complete_;
  needs_replies_ = bindings_.refused_count() > 0;
  problem_.clear();
  if (const std::size_t refused = bindings_.refused_count(); refused > 0)
    problem_ =
        fmt::format("the upstream refuses {} of the link's bindings, and the others still work. {}",
                    refused, bindings_.refusal());
  else if (shared_since_ && shovel::Clock::now() > *shared_since_ + stale_consumer_patience)
    problem_ = fmt::format(
        "the upstream's queue '{}' has another consumer, which takes some of the link's messages. "
        "Stop it. If it is the link of another cluster, upgrade all nodes of both and run "
        "'warrenctl enable_feature_flag all' in each, or rename that cluster if it is a RabbitMQ",
        names_.queue());
  on_change_();
}

UpstreamBinder::Step UpstreamBinder::make_plan() {
  if (!problem_.empty())
    if (shovel::Outcome<> declared = co_await declare_queue(); !declared) co_return declared;
  if (shovel::Outcome<> declared = co_await declare_source(); !declared) co_return declared;
  ExistingExchanges existing;
  for (const Letter letter : {Letter::a, Letter::b}) {
    const auto found = co_await commands_.has_exchange(names_.exchange(letter));
    if (!found) co_return cannot("look for the exchange", names_.exchange(letter), found.error());
    (letter == Letter::a ? existing.has_a : existing.has_b) = *found;
  }
  const auto steps = has_switched_ ? plan_repair(existing) : plan_switch(existing);
  plan_.assign(steps.begin(), steps.end());
  next_check_ = shovel::Clock::now() + check_interval(runner_.spec().upstream);
  co_return co_await advance();
}

UpstreamBinder::Step UpstreamBinder::declare_source() {
  const std::string& name = names_.upstream().exchange;
  shovel::Outcome<bool> exists = co_await commands_.has_exchange(name);
  if (exists && !*exists)
    exists =
        co_await commands_.declare_exchange(names_.source_declaration(runner_.spec().declaration));
  if (!exists) co_return cannot("declare the exchange", name, exists.error());
  if (*exists) co_return shovel::Outcome<>();
  co_return cannot("declare the exchange", name,
                   fmt::format("it does not know the type '{}'. Declare the exchange there",
                               runner_.spec().declaration.type));
}

UpstreamBinder::Step UpstreamBinder::advance() {
  const SwitchStep next = plan_.front();
  plan_.pop_front();
  const std::string name = names_.exchange(next.letter);
  if (next.action == SwitchStep::Action::remove) {
    const auto deleted =
        co_await commands_.call<amqp::ExchangeDeleteOk>(amqp::ExchangeDelete{.exchange = name});
    if (deleted || commands_.is_not_found()) co_return shovel::Outcome<>();
    co_return cannot("delete the exchange", name, deleted.error());
  }
  const bool is_new = next.action == SwitchStep::Action::create;
  if (is_new)
    if (shovel::Outcome<> created = co_await create_exchange(next.letter); !created)
      co_return created;
  const auto bound = co_await commands_.call<amqp::QueueBindOk>(
      amqp::QueueBind{.queue = names_.queue(), .exchange = name});
  if (!bound) co_return cannot("bind the queue", names_.queue(), bound.error());
  letter_ = next.letter;
  is_new ? bindings_.start_empty() : bindings_.start_unknown();
  co_return shovel::Outcome<>();
}

UpstreamBinder::Step UpstreamBinder::create_exchange(Letter letter) {
  shovel::Outcome<bool> declared = co_await commands_.declare_exchange(
      names_.exchange_declaration(letter, runner_.spec().upstream));
  if (declared && !*declared)
    declared = co_await commands_.declare_exchange(names_.fanout_declaration(letter));
  if (declared) co_return shovel::Outcome<>();
  co_return cannot("declare the exchange", names_.exchange(letter), declared.error());
}

std::vector<BindingCommand> UpstreamBinder::write_commands(std::vector<BindingCommand> commands,
                                                           bool no_wait) {
  shovel::Channel& channel = commands_.channel();
  const Letter letter = letter_.value_or(Letter::b);
  const std::string destination = names_.exchange(letter);
  const std::string& source = names_.upstream().exchange;
  std::vector<BindingCommand> sent;
  for (BindingCommand& command : commands) {
    const std::string& key = command.binding.routing_key;
    auto arguments =
        command.binding.arguments_for(names_, letter, runner_.spec().upstream.max_hops);
    if (!arguments) {
      bindings_.on_done(command);
    } else if (key.size() > amqp::short_string_limit || !amqp::is_utf8(key) ||
               amqp::encode_table(*arguments).size() + bind_overhead_bytes >
                   channel.properties_limit()) {
      // The upstream would close the shared connection.
      bindings_.on_refused(command, "A binding is too large for a frame, or its key is not UTF-8");
    } else {
      if (command.is_bind)
        channel.send(amqp::ExchangeBind{0, destination, source, key, no_wait, *arguments});
      else
        channel.send(amqp::ExchangeUnbind{0, destination, source, key, no_wait, *arguments});
      sent.push_back(std::move(command));
    }
  }
  return sent;
}

UpstreamBinder::Step UpstreamBinder::send_bindings() {
  const std::string& source = names_.upstream().exchange;
  if (const shovel::Outcome<> opened = co_await commands_.open(); !opened)
    co_return cannot("bind to the exchange", source, opened.error());
  shovel::Channel& channel = commands_.channel();
  const bool no_wait = runner_.spec().upstream.bind_nowait && !needs_replies_;
  const auto sent = write_commands(bindings_.take(commands_per_batch), no_wait);
  shovel::Outcome<> done;
  // Without replies, that of a later request shows that the batch has succeeded.
  if (no_wait && !sent.empty())
    done = shovel::without_value(co_await channel.call<amqp::ExchangeDeclareOk>(
        amqp::ExchangeDeclare{.exchange = names_.exchange(letter_.value_or(Letter::b)),
                              .type = "direct",
                              .passive = true}));
  auto next = sent.begin();
  while (done && next != sent.end()) {
    if (!no_wait && next->is_bind)
      done = shovel::without_value(co_await channel.receive<amqp::ExchangeBindOk>());
    else if (!no_wait)
      done = shovel::without_value(co_await channel.receive<amqp::ExchangeUnbindOk>());
    if (done) bindings_.on_done(*next++);
  }
  if (done) co_return done;
  const bool is_refusal = commands_.refusal() != 0 && !commands_.is_not_found();
  needs_replies_ |= is_refusal;
  if (is_refusal && !no_wait) {
    bindings_.on_refused(*next,
                         fmt::format("Key '{}': {}", next->binding.routing_key, done.error()));
    ++next;
  }
  for (; next != sent.end(); ++next)
    bindings_.put_back(*next);
  if (is_refusal) co_return shovel::Outcome<>();
  co_return cannot("bind to the exchange", source, done.error());
}

// A link that takes over a claim may not have seen the consumer of its holder.
UpstreamBinder::Step UpstreamBinder::check_consumers(std::uint32_t count) {
  if (count <= 1) {
    shared_since_.reset();
    co_return shovel::Outcome<>();
  }
  if (!shared_since_) shared_since_ = shovel::Clock::now();
  const auto holder = co_await find_claim_holder(commands_, names_);
  if (!holder) co_return cannot("look for the exchange", names_.claim(), holder.error());
  if (*holder != ClaimHolder::another_cluster) co_return shovel::Outcome<>();
  if (!runner_.context().catalog()->allows(catalog::level_6)) {
    shared_since_ = shovel::Clock::now() - stale_consumer_patience;  // that consumer is not stale
    co_return shovel::Outcome<>();
  }
  is_displaced_ = true;
  stop();
  on_change_();
  co_return shovel::fault("stopped");
}

UpstreamBinder::Step UpstreamBinder::check() {
  const std::string& queue = names_.queue();
  const std::string own = names_.exchange(letter_.value_or(Letter::b));
  const auto counted = co_await commands_.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = queue, .passive = true});
  if (!counted) co_return cannot("inspect the queue", queue, counted.error());
  ready_messages_ = counted->message_count;
  if (shovel::Outcome<> done = co_await check_consumers(counted->consumer_count); !done)
    co_return done;
  for (const std::string* exchange : {&names_.upstream().exchange, &own}) {
    const shovel::Outcome<bool> exists = co_await commands_.has_exchange(*exchange);
    if (!exists) co_return cannot("look for the exchange", *exchange, exists.error());
    if (!*exists) co_return upstream_has_lost("exchange", *exchange);
  }
  if (shovel::Outcome<> done = co_await on_check_(commands_); !done) co_return done;
  next_check_ = shovel::Clock::now() + check_interval(runner_.spec().upstream);
  bindings_.retry_refused();
  on_change_();
  if (++checks_ % checks_per_idle_refresh != 0 || !is_complete_) co_return shovel::Outcome<>();
  const std::uint64_t messages = runner_.status().messages;
  const bool is_idle = std::exchange(messages_at_refresh_, messages) == messages;
  if (!is_idle && checks_ % checks_per_refresh != 0) co_return shovel::Outcome<>();
  bindings_.refresh(bindings_per_refresh);
  const auto bound =
      co_await commands_.call<amqp::QueueBindOk>(amqp::QueueBind{.queue = queue, .exchange = own});
  if (!bound) co_return cannot("bind the queue", queue, bound.error());
  co_return shovel::Outcome<>();
}

}  // namespace warren::federation
