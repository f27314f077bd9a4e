// Shows the records of a stream's batch as messages. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>

#include "broker/protocols/http/context.h"
#include "broker/queue/delivery.h"
#include "broker/service/log/converter.h"

namespace warren::http {

class BatchRecords {
 public:
  // `batch` is from a page of a Browse or a Scan. The result is empty if retention has removed the
  // batch meanwhile. Error: 541.
  static boost::asio::awaitable<Result<BatchRecords>> read(Context& context, GroupId group,
                                                           queue::Delivery batch);

  // The batch is damaged, and has no records here.
  const std::optional<Error>& damage() const { return damage_; }
  Ordinal begin() const { return *batch_.offset; }
  Ordinal end() const { return begin().next(messages_ ? messages_->size() : 0); }
  // REQUIRES: begin() <= offset < end().
  queue::Delivery at(Ordinal offset) const;

 private:
  queue::Delivery batch_;
  service::BatchMessages messages_;
  std::optional<Error> damage_;
};

}  // namespace warren::http
