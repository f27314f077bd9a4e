#include "broker/selector/clause.h"

#include <fmt/format.h>

#include "broker/amqp_codec/wire.h"

namespace warren::selector {

std::string encode_clauses(std::span<const Clause> clauses) {
  if (clauses.empty()) return {};
  std::string filter(1, '\0');
  amqp::WireWriter writer(filter);
  for (const Clause& clause : clauses) {
    writer.u8(static_cast<std::uint8_t>(clause.kind));
    writer.long_string(clause.source);
  }
  return filter;
}

Result<std::vector<Clause>> decode_clauses(std::string_view filter) {
  amqp::WireReader reader(filter.substr(1));
  std::vector<Clause> clauses;
  while (!reader.at_end()) {
    if (clauses.size() == clause_limit)
      return fail(ReplyCode::precondition_failed,
                  fmt::format("more than {} filters", clause_limit));
    const auto kind = static_cast<Clause::Kind>(reader.u8());
    clauses.push_back({kind, std::string(reader.long_string())});
  }
  if (!reader.ok()) return fail(ReplyCode::precondition_failed, "the filter is truncated");
  return clauses;
}

}  // namespace warren::selector
