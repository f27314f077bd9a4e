// Frames of the stream protocol: a decoded command survives encoding, and the entries of a
// well-formed Publish are whole entries to the batch builder.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/check.h"
#include "broker/protocols/stream_protocol/codec/chunk.h"
#include "broker/protocols/stream_protocol/codec/publish.h"
#include "broker/records/batch_builder.h"

using namespace warren;
using namespace warren::stream_protocol;

namespace {

template <typename Command>
void check_round_trip(const Frame& frame) {
  const std::optional<Command> command = decode<Command>(frame);
  if (!command) return;
  std::string once, twice;
  encode(once, *command);
  CHECK(frame_bytes(once) == once.size());
  encode(twice, decode<Command>(split_frame(once)).value());
  CHECK(once == twice);
}

// The key is ignored, so that a change of the input cannot make it meaningless.
template <typename... Commands>
void check_round_trips(const Frame& frame) {
  (check_round_trip<Commands>(frame), ...);
}

void check_publish(const Frame& frame) {
  PublishReader reader(frame);
  std::vector<PublishedEntry> entries;
  records::BatchBuilder batch;
  for (PublishedEntry published; reader.next(published);) {
    entries.push_back(published);
    const records::Entry entry = records::take_entry(published.entry).value();
    CHECK(published.entry.empty());
    if (records::check_entry(entry) && batch.has_room(entry))
      batch.add(entry, published.filter_value);
  }
  if (!batch.empty()) {
    const records::StoredBatch stored = batch.finish({});
    CHECK(records::check_batch(stored.native, stored.body) || stored.is_compressed);
  }
  if (!reader.is_complete()) return;
  std::string again;
  encode_publish(again, reader.publisher(), entries);
  const Frame written = split_frame(again);
  CHECK(written.version != frame.version || written.content == frame.content);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Frame frame = split_frame({reinterpret_cast<const char*>(data), size});
  check_round_trips<PeerProperties, SaslHandshake, SaslAuthenticate, Tune, Open, Close,
                    ExchangeCommandVersions, DeclarePublisher, DeletePublisher,
                    QueryPublisherSequence, Subscribe, Unsubscribe, Credit, StoreOffset,
                    QueryOffset, ResolveOffsetSpec, ConsumerUpdateResponse, Create, Delete,
                    Metadata, Route, CreateSuperStream>(frame);
  check_round_trips<SaslAuthenticateResponse, OpenResponse, PublishConfirm, PublishError,
                    MetadataResponse, StreamStatsResponse, ConsumerUpdate>(frame);
  check_publish(frame);
  if (const auto deliver = decode_deliver(frame))
    CHECK(deliver->entries.size() == deliver->head.chunk.data_bytes);
  return 0;
}
