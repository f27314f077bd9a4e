#include "broker/shovel/bridge.h"

#include <algorithm>

#include "broker/shovel/dry_probe.h"
#include "broker/shovel/window.h"

namespace warren::shovel {

namespace {

constexpr std::size_t window_octets = 16u << 20;
constexpr std::chrono::milliseconds look_every{100};
constexpr std::chrono::milliseconds repeat_after{500};

}  // namespace

// One call of carry().
class Bridge::Crossing {
 public:
  Crossing(Bridge& bridge, Load load)
      : bridge_(bridge),
        from_(*bridge.source_),
        to_(*bridge.destination_),
        load_(std::move(load)),
        limit_(load_.limit.value_or(UINT64_MAX)),
        prefetch_(std::min<std::uint64_t>(load_.window, limit_)),
        probe_(load_.has_rivals) {}

  asio::awaitable<Outcome<Ending>> run() {
    if (!load_.by_get)
      if (const Outcome<> begun = co_await consume(); !begun)
        co_return std::unexpected(begun.error());
    for (;;) {
      for (const Confirm& confirm : std::exchange(to_.inbox().confirms, {}))
        window_.confirm(confirm.sequence, confirm.multiple, confirm.taken);
      hear_source();
      if (to_.inbox().fault.empty()) publish();
      if (from_.inbox().fault.empty()) {
        steer_source();
        if (const Outcome<> noted = acknowledge(); !noted) co_return std::unexpected(noted.error());
        if (load_.by_get) get();
      }
      bridge_.pending_ = window_.size() - window_.safe();
      to_.flush();
      from_.flush();
      if (!to_.inbox().fault.empty()) co_return fault("the destination: {}", to_.inbox().fault);
      if (!from_.inbox().fault.empty()) co_return fault("the source: {}", from_.inbox().fault);
      if (is_over()) co_return finish();
      const bool watches = load_.until_dry || window_.refused() > 0;
      co_await bridge_.bell_->wait(watches ? Clock::now() + look_every : Clock::time_point::max());
    }
  }

 private:
  enum class Flow : std::uint8_t { open, cancelling, shut };

  struct Refusal {
    Clock::time_point since, repeat_at;
  };

  asio::awaitable<Outcome<>> consume() {
    from_.send(amqp::BasicQos{0, static_cast<std::uint16_t>(prefetch_)});
    const auto begun = co_await from_.call<amqp::BasicConsumeOk>(
        amqp::BasicConsume{.queue = load_.queue, .arguments = load_.arguments});
    if (!begun) co_return fault("the source: {}", begun.error());
    tag_ = begun->consumer_tag;
    co_return Outcome<>();
  }

  std::uint64_t taken() const { return acknowledged_ + window_.size(); }
  std::uint64_t arrived() const { return taken() + from_.inbox().messages.size(); }
  bool wants_more() const { return !put_off_ && taken() < limit_; }

  bool is_over() const {
    const bool silent = flow_ == Flow::shut && (!load_.by_get || gets_ == arrived());
    return silent && window_.unanswered() == 0 &&
           (put_off_ || (window_.size() == 0 && (from_.inbox().messages.empty() || !wants_more())));
  }

  Ending finish() {
    if (!put_off_) return Ending::done;
    // They would come twice. A stream's bookmark has no room for gaps.
    if (!load_.note)
      for (const std::uint64_t tag : window_.overtakers()) {
        from_.send(amqp::BasicAck{tag, false});
        load_.count(1);
      }
    return refusal_ ? Ending::refused : Ending::put_off;
  }

  void hear_source() {
    for (auto& replies = from_.inbox().replies; !replies.empty(); replies.pop_front()) {
      if (std::holds_alternative<amqp::BasicCancelOk>(replies.front())) flow_ = Flow::shut;
      if (std::holds_alternative<amqp::BasicGetEmpty>(replies.front())) {
        flow_ = Flow::shut;
        --gets_;
      }
      if (std::holds_alternative<amqp::BasicQosOk>(replies.front())) probe_.on_answer(Clock::now());
      if (const auto* queue = std::get_if<amqp::QueueDeclareOk>(&replies.front()))
        probe_.on_counts(Clock::now(), queue->message_count, queue->consumer_count);
    }
  }

  void publish() {
    if (window_.refused() > 0) return repeat();
    if (refusal_ && window_.unanswered() > 0) return;  // new ones must not overtake the repeated
    refusal_.reset();
    while (wants_more() && !from_.inbox().messages.empty() && window_.octets() < window_octets) {
      Message message = from_.take();
      if (!load_.address(message)) {
        put_off_ = true;
        return;
      }
      const std::uint64_t sequence = to_.publish(message, load_.mandatory);
      window_.add(std::move(message), sequence);
    }
  }

  // A refused message is kept here: giving it back would count against its delivery limit.
  void repeat() {
    const Clock::time_point now = Clock::now();
    if (!refusal_) refusal_ = {now, now + repeat_after};
    put_off_ |=
        bridge_.winding_down_ || (load_.patience && now > refusal_->since + *load_.patience);
    if (put_off_ || window_.unanswered() > 0 || now < refusal_->repeat_at) return;
    refusal_->repeat_at = now + repeat_after;
    window_.repeat([this](const Message& one) { return to_.publish(one, load_.mandatory); });
  }

  void steer_source() {
    // What is not wanted must not fill the inbox: the source's answer is behind it.
    while (!wants_more() && !from_.inbox().messages.empty())
      from_.take();
    if (put_off_ && load_.by_get) gets_ = arrived();
    if (flow_ != Flow::open) return;
    if (wants_more() && !bridge_.winding_down_ && !is_dry()) return;
    flow_ = load_.by_get ? Flow::shut : Flow::cancelling;
    if (!load_.by_get) from_.send(amqp::BasicCancel{tag_});
  }

  bool is_dry() {
    if (!load_.until_dry || load_.by_get) return false;
    const DryProbe::Step step = probe_.next(Clock::now(), arrived(), acknowledged_ + prefetch_);
    if (step != DryProbe::Step::ask)
      return step == DryProbe::Step::dry && window_.unanswered() == 0;
    // A stream's length says nothing of what is left to read.
    if (load_.limit)
      from_.send(amqp::QueueDeclare{.queue = load_.queue, .passive = true});
    else
      from_.send(amqp::BasicQos{0, static_cast<std::uint16_t>(prefetch_)});
    return false;
  }

  void get() {
    for (; flow_ == Flow::open && gets_ < std::min(limit_, acknowledged_ + prefetch_); ++gets_)
      from_.send(amqp::BasicGet{.queue = load_.queue});
  }

  Outcome<> acknowledge() {
    std::uint64_t count = window_.safe();
    const bool flows = flow_ != Flow::shut && to_.inbox().fault.empty();
    // An acknowledgement is credit. None is given beyond the limit: a delivery that crosses the
    // cancel goes back, and counts as redelivered.
    if (flows && load_.until_dry && !load_.by_get)
      count = flow_ == Flow::open ? std::min(count, limit_ - prefetch_ - acknowledged_) : 0;
    if (count == 0 || (flows && load_.note && count < prefetch_ / 2)) return {};
    const Message last = window_.release(count);
    if (load_.note)
      if (Outcome<> noted = load_.note(last); !noted) return noted;
    from_.send(amqp::BasicAck{last.tag, true});
    acknowledged_ += count;
    load_.count(count);
    return {};
  }

  Bridge& bridge_;
  Link &from_, &to_;
  const Load load_;
  const std::uint64_t limit_, prefetch_;
  std::string tag_;
  Window window_;
  Flow flow_ = Flow::open;
  DryProbe probe_;
  std::optional<Refusal> refusal_;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t gets_ = 0;  // sent, but for those that brought nothing to keep
  bool put_off_ = false;
};

Bridge::Bridge(const asio::any_io_executor& executor) : bell_(std::make_shared<Bell>(executor)) {}

asio::awaitable<Outcome<>> Bridge::open(Uri from, Uri to, std::string name) {
  if (!source_ || !source_->is_connected()) {
    source_ = std::make_shared<Link>(bell_);
    if (const Outcome<> opened = co_await source_->open(std::move(from), name); !opened)
      co_return fault("the source, {}", opened.error());
  }
  if (!destination_ || !destination_->is_connected()) {
    destination_ = std::make_shared<Link>(bell_);
    if (const Outcome<> opened = co_await destination_->open(std::move(to), name); !opened)
      co_return fault("the destination, {}", opened.error());
  }
  co_return Outcome<>();
}

asio::awaitable<Outcome<Ending>> Bridge::carry(Load load) {
  const auto selected = co_await destination_->call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  if (!selected) co_return fault("the destination: {}", selected.error());
  Crossing crossing(*this, std::move(load));
  const Outcome<Ending> ending = co_await crossing.run();
  pending_ = 0;
  if (!ending) (void)co_await destination_->renew();
  if (const Outcome<> renewed = co_await source_->renew(); ending && !renewed)
    co_return fault("the source: {}", renewed.error());
  co_return ending;
}

asio::awaitable<void> Bridge::leave() {
  if (source_) co_await source_->leave();
  if (destination_) co_await destination_->leave();
}

void Bridge::wind_down() {
  winding_down_ = true;
  bell_->ring();
}

void Bridge::cut() {
  wind_down();
  if (source_) source_->close("stopped");
  if (destination_) destination_->close("stopped");
}

asio::awaitable<Outcome<Look>> look_at(Link& link, std::string queue) {
  const auto found = co_await link.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = std::move(queue), .passive = true});
  if (found) co_return Look{found->message_count, found->consumer_count};
  const Look refused{.refusal = link.inbox().code, .reason = found.error()};
  if (const Outcome<> renewed = co_await link.renew(); !renewed)
    co_return std::unexpected(renewed.error());
  co_return refused;
}

}  // namespace warren::shovel
