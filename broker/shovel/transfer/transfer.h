// Transfer: the state of one call of TransferEngine::transfer(). It publishes what its SourceFlow
// receives, and retries what the destination refuses or loses. One thread.
#pragma once

#include <memory>
#include <optional>

#include "broker/shovel/transfer/refusal_risk.h"
#include "broker/shovel/transfer/retry_schedule.h"
#include "broker/shovel/transfer/source_flow.h"

namespace warren::shovel {

class Transfer {
 public:
  // See SourceFlow for `is_controlled`.
  Transfer(TransferEngine& engine, TransferStatus& status, TransferRequest request,
           bool is_controlled);

  asio::awaitable<Outcome<TransferResult>> run();

 private:
  struct Refusal {
    Clock::time_point since = Clock::now();
    RetrySchedule schedule;
  };

  asio::awaitable<Outcome<TransferResult>> forward();
  TransferEnd& to();
  Outcome<> step();
  Clock::time_point next_wakeup() const;
  bool is_stuck() const;
  bool is_over() const;
  TransferResult finish();
  void defer();

  asio::awaitable<Outcome<>> select_confirms();
  void process_confirms();
  asio::awaitable<void> save_late_confirms();
  asio::awaitable<Outcome<>> recover();
  void spool_bodies();

  void publish();
  bool take(Message& message);
  bool select_destination(const Message& message);
  bool can_publish();
  void republish();

  TransferEngine& engine_;
  TransferStatus& status_;
  const TransferRequest request_;
  Window window_;
  SourceFlow source_;
  TransferEnd& from_;
  std::optional<Refusal> refusal_;
  RefusalRisk risk_;
  std::weak_ptr<SpoolFile> spool_;
  TransferEnd* second_ = nullptr;
  bool paused_ = false, uses_second_ = false, is_deferred_ = false;
  bool is_collecting_;     // see TransferRequest::waits_for_all
  bool is_taken_ = false;  // take() has accepted the first waiting message
};

}  // namespace warren::shovel
