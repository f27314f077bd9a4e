#include "broker/peers/slices.h"

#include <utility>

namespace warren::peers {

namespace {
// Below it a copy costs less than a piece.
constexpr std::size_t shared_from = 2048;
constexpr int length_delimited = 2;
}  // namespace

std::size_t Slices::field_size(std::size_t octets) {
  std::size_t head = 2;
  for (std::size_t left = octets; left >= 0x80; left >>= 7)
    ++head;
  return head + octets;
}

void Slices::begin_field(int number, std::size_t octets) {
  size_ += field_size(octets) - octets;
  open_.push_back(static_cast<char>(number << 3 | length_delimited));
  for (; octets >= 0x80; octets >>= 7)
    open_.push_back(static_cast<char>(octets | 0x80));
  open_.push_back(static_cast<char>(octets));
}

void Slices::add(std::string_view octets) {
  open_.append(octets);
  size_ += octets.size();
}

void Slices::add(const Bytes& octets) {
  if (octets.size() < shared_from) return add(octets.view());
  close_piece();
  pieces_.push_back(octets);
  size_ += octets.size();
}

void Slices::add(Slices other) {
  for (const Bytes& piece : other.take())
    add(piece);
}

void Slices::close_piece() {
  if (!open_.empty()) pieces_.emplace_back(std::exchange(open_, {}));
}

std::vector<Bytes> Slices::take() {
  close_piece();
  size_ = 0;
  return std::exchange(pieces_, {});
}

}  // namespace warren::peers
