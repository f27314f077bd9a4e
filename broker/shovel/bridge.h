// Bridge: a link to a source and one to a destination, and the one way in which messages cross: in
// their order, each acknowledged only after its confirm, at most a window of them at a time.
// Shovels and moves both use it. One thread, one coroutine at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/shovel/link.h"

namespace warren::shovel {

// The messages of one queue that are to cross.
struct Load {
  std::string queue;
  amqp::FieldTable arguments;  // of the consumer
  std::uint16_t window = 1000;
  std::optional<std::uint64_t> limit;  // messages; above 0
  // Ends too when the source delivers less than it may.
  bool until_dry = false;
  bool has_rivals = false;  // the queue has consumers of its own
  // By basic.get: the end of a consumer deletes an auto-delete queue. REQUIRES: a limit.
  bool by_get = false;
  bool mandatory = false;
  // How long the destination may refuse messages. None: for ever.
  std::optional<Clock::duration> patience;
  // Makes the message that is published. False: it and those behind it must wait.
  std::function<bool(Message&)> address;
  // Optional: all up to this message is confirmed, and is acknowledged after this call.
  std::function<Outcome<>(const Message&)> note;
  std::function<void(std::uint64_t)> count;  // so many more have crossed
};

// Put off by Load::address; refused by the destination, for longer than there was patience.
enum class Ending : std::uint8_t { done, put_off, refused };

class Bridge {
 public:
  explicit Bridge(const asio::any_io_executor& executor);
  ~Bridge() { cut(); }
  Bridge(const Bridge&) = delete;
  Bridge& operator=(const Bridge&) = delete;

  // Makes each link that is not connected. `name`: as the brokers list the connections.
  asio::awaitable<Outcome<>> open(Uri from, Uri to, std::string name);
  // The source has back whatever did not cross, and has read every acknowledgement.
  asio::awaitable<Outcome<Ending>> carry(Load load);
  asio::awaitable<void> leave();

  // carry() takes no more from the source, and ends when what it has is across.
  void wind_down();
  // Every call ends at once, with a fault.
  void cut();
  bool is_winding_down() const { return winding_down_; }

  // REQUIRES: open() has succeeded.
  Link& source() { return *source_; }
  Link& destination() { return *destination_; }
  Bell& bell() { return *bell_; }
  std::size_t pending() const { return pending_; }

 private:
  class Crossing;

  std::shared_ptr<Bell> bell_;
  std::shared_ptr<Link> source_, destination_;
  std::size_t pending_ = 0;  // published, not confirmed
  bool winding_down_ = false;
};

// A queue's ready messages and its consumers. A refusal leaves the link with a new channel.
struct Look {
  std::uint64_t messages = 0, consumers = 0;
  std::uint16_t refusal = 0;  // 404, 403 or 405
  std::string reason;
};
asio::awaitable<Outcome<Look>> look_at(Link& link, std::string queue);

}  // namespace warren::shovel
