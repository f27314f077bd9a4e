// Shows the records of a stream's batch as messages. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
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
  // The records are numbered from 0. Their offsets may have gaps.
  std::size_t size() const { return messages_ ? messages_->size() : 0; }
  // The first record with that offset or a later one, or size().
  std::size_t index_from(Ordinal offset) const {
    return messages_ ? messages_->index_from(*batch_.offset, offset) : 0;
  }
  // REQUIRES, for both: index < size().
  Ordinal offset_at(std::size_t index) const { return messages_->offset_at(*batch_.offset, index); }
  queue::Delivery at(std::size_t index) const;

 private:
  queue::Delivery batch_;
  service::BatchMessages messages_;
  std::optional<Error> damage_;
};

}  // namespace warren::http
