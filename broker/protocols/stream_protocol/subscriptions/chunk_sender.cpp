#include "broker/protocols/stream_protocol/subscriptions/chunk_sender.h"

#include <functional>
#include <utility>
#include <vector>

namespace warren::stream_protocol {

ChunkSender::ChunkSender(ConnectionContext& connection)
    : connection_(connection),
      context_(connection.client.context()),
      fetched_(context_.memory(), service::Pool::fetches) {}

ChunkSender::~ChunkSender() {
  drop_hold();
}

void ChunkSender::send(std::uint8_t subscription, QueueId stream, Chunk chunk) {
  DeliverHead head{subscription, std::nullopt, chunk.header};
  if (connection_.deliver_version >= 2) head.committed_chunk_id = chunk.committed_chunk_id;
  connection_.output.begin_chunk(head);
  connection_.client.work_budget().count_delivery();
  if (chunk.leading.empty()) return connection_.output.add_entries(chunk.data);
  incomplete_ = std::move(chunk);
  next_piece_ = 0;
  if (incomplete_->stored_in) hold(stream);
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
  drop_hold();
  return true;
}

// The frame does not wait for the hold, so it needs no leader.
void ChunkSender::hold(QueueId stream) {
  hold_key_ = context_.groups().open(this);
  std::vector<queue::ClientCommand> commands;
  commands.emplace_back(
      queue::Hold{{hold_key_, 1}, queue::upload_of(hold_key_, 1), stream, incomplete_->message});
  context_.groups().submit(incomplete_->stored_in, std::move(commands));
}

void ChunkSender::drop_hold() {
  if (hold_key_ != 0)
    context_.groups().close(std::exchange(hold_key_, 0), [](const Result<void>&) {});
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
  } else if (!*part || (*part)->body.size() != piece.stored->part.size) {
    fetch_ = Fetch::gone;
  } else {
    fetch_ = Fetch::none;
    piece.bytes =
        Bytes((*part)->owner, (*part)->body.substr(piece.stored->begin, piece.stored->size));
    piece.stored.reset();
  }
}

}  // namespace warren::stream_protocol
