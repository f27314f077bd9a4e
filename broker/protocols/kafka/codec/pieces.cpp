#include "broker/protocols/kafka/codec/pieces.h"

namespace warren::kafka {

void Pieces::append(const Bytes& slice) {
  constexpr std::size_t smallest_slice = 512;  // below this, a copy costs less than a reference
  if (slice.size() < smallest_slice) return append(slice.view());
  insertions_.push_back({text_.size(), slice.size(), slice, nullptr});
  inserted_bytes_ += slice.size();
}

void Pieces::append(std::shared_ptr<LargeBody> body, std::size_t size) {
  if (size == 0) return;
  insertions_.push_back({text_.size(), size, {}, std::move(body)});
  inserted_bytes_ += size;
}

void Pieces::append(const Pieces& other) {
  for (const Insertion& insertion : other.insertions_) {
    insertions_.push_back(insertion);
    insertions_.back().position += text_.size();
  }
  inserted_bytes_ += other.inserted_bytes_;
  text_.append(other.text_);
}

std::string Pieces::joined() const {
  std::string all;
  std::size_t copied = 0;
  for (const Insertion& insertion : insertions_) {
    CHECK(insertion.body == nullptr, "a large body cannot be joined");
    all.append(text_, copied, insertion.position - copied).append(insertion.slice.view());
    copied = insertion.position;
  }
  return all.append(text_, copied);
}

}  // namespace warren::kafka
