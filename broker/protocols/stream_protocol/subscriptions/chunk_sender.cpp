#include "broker/protocols/stream_protocol/subscriptions/chunk_sender.h"

#include <functional>
#include <utility>

namespace warren::stream_protocol {

ChunkSender::ChunkSender(ConnectionContext& connection)
    : connection_(connection),
      context_(connection.client.context()),
      fetched_(context_.memory(), service::Pool::fetches) {}

void ChunkSender::send(std::uint8_t subscription, QueueId stream, Chunk chunk) {
  DeliverHead head{subscription, std::nullopt, chunk.header};
  if (connection_.deliver_version >= 2) head.committed_chunk_id = chunk.committed_chunk_id;
  connection_.output.begin_chunk(head);
  connection_.client.work_budget().count_delivery();
  if (chunk.leading.empty()) return connection_.output.add_entries(chunk.data);
  incomplete_ = std::move(chunk);
  next_piece_ = 0;
  if (incomplete_->stored_in)
    hold_.emplace(context_.groups(), incomplete_->stored_in, stream, incomplete_->message);
  go_on();
}

// Each piece is released as it is written, because the output may copy it.
bool ChunkSender::go_on() {
  if (!incomplete_) return true;
  for (; next_piece_ < incomplete_->leading.size(); ++next_piece_) {
    ChunkPiece& piece = incomplete_->leading[next_piece_];
    if (piece.stored) {
      if (fetch_ == Fetch::none && connection_.output.wants_parts()) fetch(piece);
      return fetch_ != Fetch::gone;
    }
    connection_.output.add_entries(std::exchange(piece.bytes, {}));
    fetched_.set(0);
  }
  if (!incomplete_->data.empty()) connection_.output.add_entries(incomplete_->data);
  incomplete_.reset();
  hold_.reset();
  return true;
}

void ChunkSender::fetch(const ChunkPiece& piece) {
  fetch_ = Fetch::pending;
  fetched_.set(piece.stored->part.size);
  context_.log().read_part(incomplete_->stored_in, piece.stored->part.at,
                           guard_.guard(std::bind_front(&ChunkSender::on_part, this)));
}

void ChunkSender::on_part(const Result<std::optional<queue::Content>>& part) {
  connection_.client.work_budget().touch();
  ChunkPiece& piece = incomplete_->leading[next_piece_];
  if (!part) {
    fetch_ = part.error().code == ReplyCode::not_found ? Fetch::gone : Fetch::failed;
  } else if (const auto bytes = piece.stored->cut_from(*part)) {
    fetch_ = Fetch::none;
    piece = {*bytes};
  } else {
    fetch_ = Fetch::gone;
  }
}

}  // namespace warren::stream_protocol
