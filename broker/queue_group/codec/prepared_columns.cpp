#include "broker/queue_group/codec/prepared_columns.h"

#include <algorithm>
#include <utility>

namespace warren::queue_group {

namespace {

constexpr std::uint32_t prepared_version = 8;
constexpr std::uint32_t asks_flag = 4;
constexpr std::uint32_t kept_flag = 8, data_flag = 16;  // feature level 6
constexpr std::uint32_t step_mask = 3;

}  // namespace

std::uint32_t put_preparation(const queue::Preparation& preparation, std::uint32_t position,
                              proto::BatchHeader& header) {
  header.add_prepared_publish(position);
  header.add_prepared_step(
      static_cast<std::uint32_t>(preparation.step) | (preparation.asks ? asks_flag : 0) |
      (preparation.is_kept ? kept_flag : 0) | (preparation.may_be_data ? data_flag : 0));
  header.add_prepared_high(preparation.id.high);
  header.add_prepared_low(preparation.id.low);
  header.add_prepared_timeout_ms(preparation.timeout_ms);
  return prepared_version;
}

queue::Preparation get_preparation(const proto::BatchHeader& header, int position, int& next) {
  if (next >= header.prepared_publish_size() ||
      header.prepared_publish(next) != static_cast<std::uint32_t>(position))
    return {};
  const int at = next++;
  const std::uint32_t step = header.prepared_step(at);
  return {{header.prepared_high(at), header.prepared_low(at)},
          header.prepared_timeout_ms(at),
          static_cast<queue::PrepareStep>(step & step_mask),
          (step & asks_flag) != 0,
          (step & kept_flag) != 0,
          (step & data_flag) != 0};
}

bool preparations_consistent(const proto::BatchHeader& header) {
  const int count = header.prepared_publish_size();
  return header.prepared_step_size() == count && header.prepared_high_size() == count &&
         header.prepared_low_size() == count && header.prepared_timeout_ms_size() == count &&
         std::all_of(
             header.prepared_step().begin(), header.prepared_step().end(), [](std::uint32_t step) {
               return (step & step_mask) != 0 &&
                      step <= (step_mask | asks_flag | kept_flag | data_flag) &&
                      ((step & data_flag) == 0 ||
                       (step & step_mask) > std::to_underlying(queue::PrepareStep::prepare));
             });
}

}  // namespace warren::queue_group
