// Budget: the memory for messages that all shovels and links of a node, or all queues of a
// migration, share. Each TransferEngine draws on it through an Allowance. Engines never wait for
// each other: one that holds no message may always take one, with its body in a file. Pure: one
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace warren::shovel {

struct Budget {
  std::uint64_t total_bytes = 0;
  std::string spool_directory;  // if empty, bodies are never written to files
  std::uint64_t used_bytes = 0;
  // Engines with more to transfer than fits their own bytes. Their connections' buffers are full.
  // Engines that share a source connection count once.
  std::uint64_t backlogged = 0;
  // How many more shovels may connect. The owner renews it as memory allows.
  std::uint64_t starts_allowed = UINT64_MAX;
  // While it returns true, no engine publishes or acknowledges a message. May be empty.
  std::function<bool()> is_paused = {};
  // While this returns true too, engines still acknowledge what they have published. May be empty.
  std::function<bool()> may_finish = {};
  std::uint64_t spooled_bytes = 0;  // of all FrameSpools
};

class Allowance;

// The part of an allowance that one message uses. It is released on destruction.
class Charge {
 public:
  Charge() = default;
  Charge(std::shared_ptr<Allowance> allowance, std::uint64_t bytes)
      : allowance_(std::move(allowance)), bytes_(bytes) {}
  Charge(Charge&&) noexcept = default;
  Charge& operator=(Charge&& other) noexcept;
  ~Charge();

 private:
  friend class Allowance;

  std::shared_ptr<Allowance> allowance_;
  std::uint64_t bytes_ = 0;
};

class Allowance : public std::enable_shared_from_this<Allowance> {
 public:
  // Each engine may use this much outside the budget, so that small messages still flow in batches
  // when stalled engines have exhausted the budget.
  static constexpr std::uint64_t own_bytes = 16u << 10;

  struct Admission {
    Charge charge;
    bool to_file = false;  // the body must not be kept in memory
  };

  explicit Allowance(std::shared_ptr<Budget> budget) : budget_(std::move(budget)) {}

  // Empty if the message does not fit. Try again after one of this allowance's charges is released.
  std::optional<Admission> admit(std::size_t header_bytes, std::uint64_t body_bytes);
  // The same for a message that has grown since it got `charge`, which is released on success.
  std::optional<Admission> readmit(Charge& charge, std::size_t header_bytes,
                                   std::uint64_t body_bytes);
  const std::string& spool_directory() const { return budget_->spool_directory; }
  bool is_paused() const { return budget_->is_paused && budget_->is_paused(); }
  bool may_finish() const { return budget_->may_finish && budget_->may_finish(); }

  // The allowances with the same counter have their backlogs in the same buffers.
  void share_buffers(std::shared_ptr<std::uint64_t> backlogs);
  // For FrameSpool. A negative value subtracts.
  void add_spooled(std::int64_t bytes);
  bool has_spooled() const { return spooled_bytes_ > 0; }
  // The engine should ask its source for fewer messages at once.
  bool has_spooled_too_much() const;

 private:
  friend class Charge;

  bool fits(std::uint64_t bytes) const;
  void set_held(std::uint64_t bytes);
  void set_backlogged(bool backlogged);

  std::shared_ptr<Budget> budget_;
  std::uint64_t held_bytes_ = 0, spooled_bytes_ = 0;
  std::shared_ptr<std::uint64_t> backlogs_ = std::make_shared<std::uint64_t>(0);
  bool is_backlogged_ = false;
};

}  // namespace warren::shovel
