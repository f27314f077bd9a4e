#include "broker/protocols/stomp/commands.h"

#include <fmt/format.h>

namespace warren::stomp {

Commands::Commands(ConnectionContext& context)
    : context_(context),
      receipts_(context),
      acknowledgements_(context, channel_),
      deliveries_(context, channel_, acknowledgements_),
      channel_(context.client, channel_number, {*this, receipts_, deliveries_}),
      declarer_(context, channel_),
      transactions_(context, receipts_, acknowledgements_),
      subscriptions_(context, channel_, receipts_, declarer_, deliveries_),
      sending_(context, channel_, receipts_, declarer_, transactions_) {}

bool Commands::on_head(const Head& head) {
  receipts_.begin_frame(head);
  if (head.command == "SEND") {
    const Checked<bool> is_taken = on_send(head);
    if (is_taken) return *is_taken;
    receipts_.fail_frame(is_taken.error());
  } else if (const Checked<void> done = dispatch(head); !done) {
    receipts_.fail_frame(done.error());
  }
  return true;
}

Checked<bool> Commands::on_send(const Head& head) {
  const std::string_view reply_to = head.find("reply-to").value_or("");
  const bool is_temporary = reply_to.starts_with(temp_queue_prefix);
  const std::string_view queue = is_temporary ? subscriptions_.temp_queue_name(reply_to) : "";
  const bool needs_queue = is_temporary && queue.empty();
  const Checked<void> done =
      needs_queue ? subscriptions_.create_temp_queue(reply_to) : sending_.on_head(head, queue);
  if (!done) return std::unexpected(done.error());
  return !needs_queue;
}

void Commands::on_piece(const Checked<BodyReader::Piece>& piece) {
  if (!piece) return receipts_.fail_frame(piece.error());
  if (const Checked<void> done = sending_.on_piece(*piece); !done)
    receipts_.fail_frame(done.error());
}

Checked<void> Commands::dispatch(const Head& head) {
  if (head.command == "SUBSCRIBE") return subscriptions_.subscribe(head);
  if (head.command == "UNSUBSCRIBE") return subscriptions_.unsubscribe(head);
  if (head.command == "COMMIT") return transactions_.commit(head);
  Checked<void> done = run_immediate(head);
  if (done) receipts_.complete_frame();
  return done;
}

// These commands never wait for the cluster.
Checked<void> Commands::run_immediate(const Head& head) {
  if (head.command == "ACK" || head.command == "NACK")
    return head.find("transaction") ? transactions_.enlist_settle(head)
                                    : acknowledgements_.settle(head);
  if (head.command == "BEGIN") return transactions_.begin(head);
  if (head.command == "ABORT") return transactions_.abort(head);
  if (head.is_connect()) return fatal("Illegal command", "The client is already connected.\n");
  return reject("Bad command", fmt::format("Could not interpret command \"{}\"\n", head.command));
}

void Commands::on_refused(const Error& error, Cause cause) {
  if (cause == Cause::call) return receipts_.fail_frame(failure_of(error));
  context_.report(failure_of(error));
}

void Commands::on_turn_end() {
  if (channel_.is_open()) receipts_.report_refusal();
  if (channel_.is_open()) deliveries_.acknowledge_discarded();
}

void Commands::rest() {
  channel_.rest();
  receipts_.rest();
  sending_.rest();
}

bool Commands::is_done() const {
  if (is_busy()) return false;
  if (!context_.output.is_open()) return channel_.publisher().waiting() == 0;
  return channel_.is_done() && receipts_.empty();
}

void Commands::close(bool output_arrives) {
  if (!channel_.is_open()) return;
  transactions_.close();
  sending_.close();
  channel_.close(output_arrives, [&definitions = context_.client.context().definitions(),
                                  unused = subscriptions_.unused_queue()] {
    if (unused) definitions.delete_queue(unused, true, false, [](const Result<std::uint64_t>&) {});
  });
}

}  // namespace warren::stomp
