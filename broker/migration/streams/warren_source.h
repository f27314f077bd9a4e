// WarrenSource: reads a stream of Warren through its HTTP API, which gives messages and batches as
// they are stored. Over the stream protocol, messages would be converted and filter values lost.
#pragma once

#include "broker/migration/streams/stream_ends.h"

namespace warren::migration {

// Empty if the stream does not exist.
Outcome<std::optional<StreamSource::Extent>> measure_at_warren(const Api& api, const Queue& stream);

class WarrenSource final : public StreamSource {
 public:
  // Both must outlive this.
  WarrenSource(const Api& api, const Queue& stream) : api_(api), stream_(stream) {}

  Outcome<std::optional<Extent>> measure() override;
  Outcome<std::uint64_t> read(std::uint64_t from, const VisitRow& visit) override;

 private:
  Outcome<std::uint64_t> read_page(std::uint64_t from, const VisitRow& visit);

  const Api& api_;
  const Queue& stream_;
  std::uint64_t start_ = 0, end_ = 0;
};

}  // namespace warren::migration
