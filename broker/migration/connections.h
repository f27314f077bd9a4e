// Connections: what one worker of a migration has open: an AMQP 0-9-1 connection to each broker,
// and an AMQP 1.0 connection to a source that is also read over that protocol. One thread.
#pragma once

#include <memory>

#include "broker/migration/types.h"
#include "broker/shovel/amqp10/link.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::migration {

class Connections {
 public:
  Connections(const boost::asio::any_io_executor& executor, std::shared_ptr<shovel::Budget> budget,
              bool has_link);

  // Opens each connection that is not open.
  boost::asio::awaitable<Outcome<>> open(Uri from, Uri to);
  // The same, with the addresses of the last call.
  boost::asio::awaitable<Outcome<>> reopen() { return open(from_, to_); }
  boost::asio::awaitable<void> close();

  shovel::TransferEngine& engine() { return engine_; }
  // Null without `has_link`. REQUIRES: open() has succeeded.
  shovel::Link* link() { return link_.get(); }
  bool has_lost_link() const { return link_ && !link_->is_connected(); }

 private:
  const bool has_link_;
  Uri from_, to_;
  shovel::TransferEngine engine_;
  std::unique_ptr<shovel::Link> link_;
};

}  // namespace warren::migration
