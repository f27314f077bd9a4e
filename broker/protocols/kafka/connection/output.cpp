#include "broker/protocols/kafka/connection/output.h"

#include <functional>
#include <string_view>
#include <utility>

namespace warren::kafka {

void Output::send(Pieces response) {
  CHECK(!is_in_response(), "a response within another");
  response_ = std::move(response);
  next_insertion_ = written_text_ = written_body_ = 0;
  held_bytes_ = response_.text().size();
  for (const Pieces::Insertion& insertion : response_.insertions())
    held_bytes_ += insertion.slice.size();
  client_.work_budget().touch();
  go_on();
}

void Output::go_on() {
  if (!is_in_response() || guard_.is_cut()) return;
  if (!is_open()) return void(response_ = {});
  for (; next_insertion_ < response_.insertions().size(); ++next_insertion_, written_body_ = 0) {
    const Pieces::Insertion& insertion = response_.insertions()[next_insertion_];
    append_text_until(insertion.position);
    if (insertion.body == nullptr) {
      append_slice(insertion.slice);
      held_bytes_ -= insertion.size;
    } else if (written_body_ < insertion.size) {
      charge();
      return read_part(*insertion.body);
    }
  }
  append_text_until(response_.text().size());
  response_ = {};
  charge();
}

void Output::append_text_until(std::size_t position) {
  const std::size_t bytes = position - written_text_;
  if (bytes > 0) buffer().append(response_.text().data() + written_text_, bytes);
  written_text_ = position;
  held_bytes_ -= bytes;
}

void Output::append_slice(const Bytes& slice) {
  if (should_copy(slice.size()))
    buffer().append(slice.view());
  else
    buffer().append(slice);
}

void Output::read_part(LargeBody& body) {
  if (is_reading_ || !wants_parts()) return;
  is_reading_ = true;
  body.read_next(guard_.guard(std::bind_front(&Output::on_part, this)));
}

// The response continues at the end of the turn, so that the body is not destroyed in its own call.
void Output::on_part(const Result<Bytes>& part) {
  is_reading_ = false;
  if (!is_in_response() || !is_open()) return;
  if (!part)
    return client_.end(
        {ReplyCode::internal_error, "a response cannot be completed: " + part.error().text});
  const std::size_t missing = response_.insertions()[next_insertion_].size - written_body_;
  if (part->empty() || part->size() > missing)
    return client_.end({ReplyCode::internal_error, "a large record does not have its stated size"});
  append_slice(*part);
  written_body_ += part->size();
  charge();
  client_.work_budget().touch();
}

void Output::abandon_response() {
  guard_.cut();
  response_ = {};
  held_bytes_ = 0;
  charge();
}

}  // namespace warren::kafka
