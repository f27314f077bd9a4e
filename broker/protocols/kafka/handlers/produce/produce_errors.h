// The errors of a partition in a Produce response. Each code is chosen by how clients react to it.
// Pure. docs/internals/decisions/0052-sequenced-producers.md.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/definitions.h"
#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/queue/client_command.h"
#include "broker/records/kafka/validation.h"

namespace warren::kafka {

struct ProduceError {
  ErrorCode code = ErrorCode::unknown_server_error;
  std::string text;
  std::vector<records::kafka::RefusedRecord> refused_records{};
};

// REQUIRES: the outcome is neither `ok` nor `repeated`.
// `stream` is null if it has been deleted.
ProduceError produce_error_of(const queue::Outcome& outcome, const catalog::QueueInfo* stream);
// For an error of the transaction's coordinator.
ProduceError produce_error_of(ErrorCode error, Version version);

ProduceError unknown_partition_error();
// The batch was sent to its group, so it may still be stored.
ProduceError uncommitted_error();

}  // namespace warren::kafka
