#include "broker/migration/streams/amqp_reader.h"

#include "broker/runtime/system_clock.h"
#include "broker/shovel/transfer/drain_detector.h"

namespace warren::migration {

namespace {

constexpr std::chrono::milliseconds amqp_poll_interval{100};

class AmqpReader {
 public:
  AmqpReader(shovel::TransferEngine& engine, AmqpRead how, StreamJob& job, StreamSink& sink)
      : engine_(engine),
        how_(std::move(how)),
        source_(how_.link != nullptr ? *how_.link : engine.source_end()),
        job_(job),
        sink_(sink),
        next_(job.position.next) {}

  boost::asio::awaitable<Outcome<>> run() {
    shovel::Subscription subscription{
        job_.stream.name, {{"x-stream-offset", static_cast<std::int64_t>(next_)}}, job_.window};
    Outcome<> done = co_await source_.subscribe(std::move(subscription));
    if (!done) done = fault("the source: {}", done.error());
    while (done && !engine_.is_stopping()) {
      done = take_deliveries();
      if (!done || is_drained()) break;
      source_.flush();
      const shovel::Inbox& inbox = source_.inbox();
      if (source_.resume() || !inbox.error.empty()) continue;
      if (!inbox.problem.empty())
        done = fault("the source: {}", inbox.problem);
      else
        co_await engine_.event().wait(shovel::Clock::now() + amqp_poll_interval);
    }
    source_.discard_deliveries();
    const Outcome<> reopened = co_await source_.reopen();
    if (done && !reopened) co_return fault("the source: {}", reopened.error());
    co_return done;
  }

 private:
  Outcome<> take_deliveries() {
    shovel::Inbox& inbox = source_.inbox();
    Message last;
    std::uint64_t count = 0;
    for (; !inbox.messages.empty(); ++count) {
      last = std::move(inbox.messages.front());
      inbox.messages.pop_front();
      if (Outcome<> added = add(last); !added) return added;
    }
    if (!inbox.error.empty()) return fault("the source: {}", inbox.error);
    if (count > 0) source_.acknowledge_through(last, count);
    arrived_ += count;
    return {};
  }

  Outcome<> add(Message& message) {
    how_.prepare(message);
    const std::uint64_t offset = offset_of(message, next_);
    if (offset < next_) return {};
    if (how_.notes_gaps && offset > next_) {
      job_.position.gap_end = offset;
      job_.position.gap_size = offset - next_;
      // A resumed run must know that there was a gap. The first may be due to retention.
      if (++gaps_ <= 2)
        if (Outcome<> saved = job_.save(); !saved) return saved;
    }
    next_ = offset + 1;
    const amqp::HeaderEdit no_offset[] = {{"x-stream-offset", std::nullopt}};
    const std::string properties = amqp::edit_headers(message.properties, no_offset).value();
    return sink_.add({.offset = offset,
                      .timestamp_ms = runtime::wall_ms_now(),
                      .content = {.exchange = message.exchange,
                                  .routing_key = message.routing_key,
                                  .properties = properties,
                                  .body = message.body.memory(),
                                  .native = message.native}});
  }

  bool is_drained() {
    if (how_.link != nullptr) return source_.is_drained();
    for (auto& replies = source_.inbox().replies; !replies.empty(); replies.pop_front())
      if (std::holds_alternative<amqp::BasicQosOk>(replies.front()))
        detector_.on_reply(shovel::Clock::now());
    using Step = shovel::DrainDetector::Step;
    const Step step = detector_.next(shovel::Clock::now(), arrived_, arrived_ + job_.window);
    if (step == Step::probe) engine_.source().send(amqp::BasicQos{0, job_.window});
    return step == Step::drained;
  }

  shovel::TransferEngine& engine_;
  const AmqpRead how_;
  shovel::TransferEnd& source_;
  StreamJob& job_;
  StreamSink& sink_;
  shovel::DrainDetector detector_{false};
  std::uint64_t next_, arrived_ = 0, gaps_ = 0;
};

}  // namespace

boost::asio::awaitable<Outcome<>> read_over_amqp(shovel::TransferEngine& engine, AmqpRead how,
                                                 StreamJob& job, StreamSink& sink) {
  AmqpReader reader(engine, std::move(how), job, sink);
  co_return co_await reader.run();
}

}  // namespace warren::migration
