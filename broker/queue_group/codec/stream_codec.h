// The payloads of a session's stream between a QueueSession and a host, beside the batches: claims,
// requests, replies, deliveries. Volatile: both ends run now, so the format has a version octet and
// no more. Decoded contents share the payload's buffer. Pure: any thread.
#pragma once

#include <optional>
#include <span>
#include <variant>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/queue/admin/message_scan.h"
#include "broker/queue/delivery.h"
#include "broker/queue/demand.h"
#include "broker/queue/part_id.h"
#include "broker/queue/stream/pull_permit.h"
#include "broker/queue_group/moves/move_queries.h"
#include "broker/session/messages.h"

namespace warren::queue_group {

// Each carries the sender's catalog index: the leader waits until its own catalog has it.
struct ConsumeRequest {
  CatalogIndex catalog_index;
  queue::Consumer consumer;
};
struct CancelRequest {
  ConsumerNumber number;
};
struct FetchRequest {  // basic.get
  CatalogIndex catalog_index;
  queue::GetRequest get;
};
struct CountsRequest {
  CatalogIndex catalog_index;
  QueueId queue;
  bool awaits_pause = false;  // see Count; encoded only if it is set
};
struct PartRequest {
  MessageId part;  // queue::BodyPart::at
};
// The consumer's socket has taken so many deliveries: more may follow.
struct TakenRequest {
  ConsumerNumber number;
  std::uint64_t messages = 0;
};
// Of a stream: counted from the first on, so that one that comes twice, or late, does no harm.
struct ReadRequest {
  ConsumerNumber number;
  std::uint64_t acknowledged = 0;  // messages, ever
  Ordinal through;                 // everything below is among them
  // Of one that is cancelled by now: whose reading is tracked.
  std::optional<queue::Consumer> cancelled;
  std::uint64_t delivered = 0;  // ever, if the consumer pulls; encoded only if it is not 0
};
// Of a queue, from there on: as much as one page takes.
struct BrowseRequest {
  CatalogIndex catalog_index;
  QueueId queue;
  Ordinal from;
  std::string filter{};  // encoded only if it is not empty, which needs feature level 3
};
// Of a stream: where its tracked consumers begin; or where one is to begin from now on, answered
// once that is committed.
struct OffsetsRequest {
  CatalogIndex catalog_index;
  QueueId queue;
  std::optional<queue::OffsetReset> reset;
};
struct PrefetchRequest {
  ConsumerNumber number;
  std::uint32_t prefetch = 0;  // from now on, as Consumer::prefetch
};
// See ReadForBackup. It is answered with a PartReply.
struct BackupRequest {
  CatalogIndex catalog_index;
  Bytes read;
};
// See DeliveryLimit and CheckLink.
struct LimitRequest {
  ConsumerNumber number;
  std::uint64_t limit = 0;
};
struct LinkRequest {
  ConsumerNumber number;
  bool drain = false;
};
// A PartQuery for queue::level_3_part. The payload is the rest of the message.
struct Level3PartRequest {
  Bytes payload;
};
// Any other PartQuery. It is answered with a PartReply.
struct PartQueryRequest {
  queue::PartId part{};
  Bytes payload;
};
// See Scan.
struct ScanRequest {
  CatalogIndex catalog_index;
  QueueId queue;
  queue::ScanScope scope = queue::ScanScope::all;
  queue::ScanCursor cursor;
};
// See MoveQuery.
struct MoveRequest {
  CatalogIndex catalog_index;
  MoveQuestion question = MoveQuestion::progress;
  QueueId queue;
  Bytes payload;
};
// See Pull. It is answered with a PullReply.
struct PullRequest {
  ConsumerNumber number;
  queue::StreamClaim claim;
  std::uint64_t messages = 0;
};
// See AwaitDemand. It is answered with a DemandReply.
struct DemandRequest {
  queue::DemandQuestion question;
  std::uint32_t max_wait_ms = 0;
};
using StreamRequest =
    std::variant<ConsumeRequest, CancelRequest, FetchRequest, CountsRequest, PartRequest,
                 TakenRequest, PrefetchRequest, ReadRequest, BrowseRequest, queue::Unseen,
                 OffsetsRequest, BackupRequest, LimitRequest, LinkRequest, Level3PartRequest,
                 PartQueryRequest, ScanRequest, MoveRequest, PullRequest, DemandRequest>;

// To a TakenRequest, a PrefetchRequest, a LimitRequest, a ReadRequest and an Unseen as well.
struct CancelReply {};
struct CountsReply {
  queue::QueueCounts counts;
  std::optional<Error> error;
};
struct PartReply {
  std::optional<Bytes> octets;  // nothing: it is gone, with its message
};
struct BrowseReply {
  queue::BrowsedPage page;
  std::optional<Error> error;
};
struct OffsetsReply {
  queue::ReaderOffsets offsets;  // after a reset: the one
  std::optional<Error> error;
};
struct LinkReply {
  queue::LinkStatus status;
  std::optional<Error> error;
};
struct Level3PartReply {
  std::optional<Bytes> answer;  // the rest of the message; an empty one is a refusal
};
struct ScanReply {
  queue::ScanPage page;
  std::optional<Error> error;
};
struct MoveReply {
  std::optional<Bytes> answer;  // nothing: the request is malformed
};
struct PullReply {
  queue::PullPermit permit;
};
struct DemandReply {
  bool wants_messages = false;
};
using StreamReply = std::variant<queue::ConsumeReply, CancelReply, queue::GetReply, CountsReply,
                                 PartReply, BrowseReply, OffsetsReply, LinkReply, Level3PartReply,
                                 ScanReply, MoveReply, PullReply, DemandReply>;

struct HandedOut {
  std::vector<queue::Delivery> deliveries;
};
using StreamEvent = std::variant<HandedOut, queue::ConsumerCancelled, queue::ReadOn>;

Bytes encode_claims(std::span<const queue::Claim> claims);
Result<std::vector<queue::Claim>> decode_claims(const Bytes& payload);
Bytes encode_claim_reply(const queue::ClaimReply& reply);
Result<queue::ClaimReply> decode_claim_reply(const Bytes& payload);
Bytes encode_request(const StreamRequest& request);
Result<StreamRequest> decode_request(const Bytes& payload);
Bytes encode_reply(const StreamReply& reply);
Result<StreamReply> decode_reply(const Bytes& payload);
Bytes encode_event(const StreamEvent& event);
Result<StreamEvent> decode_event(const Bytes& payload);
// Its value, or else its payload decoded.
Result<StreamEvent> read_event(session::Event event);

}  // namespace warren::queue_group
