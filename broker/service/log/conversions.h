// The work of a Converter. The results charge their memory to Pool::conversions for as long as they
// live. Any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

#include "broker/service/log/converter.h"

namespace warren::service {

// The size to which the compressed entries of a batch unpack, as they announce it.
std::size_t unpacked_size(const queue::Content& batch);
// An estimate of the memory that messages_of() needs.
std::size_t converted_size(const StoredRow& batch);

// Error: 541, the batch is damaged.
Result<BatchMessages> messages_of(std::string_view stream, const StoredRow& batch,
                                  const std::shared_ptr<MemoryBudget>& memory);
MessageEntries entries_of(std::span<const StoredRow> messages, bool has_received_time,
                          const std::shared_ptr<MemoryBudget>& memory);

}  // namespace warren::service
