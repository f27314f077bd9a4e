#include "broker/queue/index/message_list.h"

#include <algorithm>
#include <bit>

#include "broker/base/check.h"
#include "broker/queue/index/message_packing.h"

namespace warren::queue {

namespace {

constexpr std::size_t allocator_overhead = 16;
constexpr std::size_t sweep_threshold = 16;

std::uint64_t bit_of(Ordinal ordinal) {
  return std::uint64_t{1} << (ordinal.value & 63);
}

}  // namespace

std::string StrayTraits::pack(std::span<const Stray> strays) {
  ByteWriter out;
  Stray last;
  for (const Stray& stray : strays) {
    out.varint(stray.id.entry.value - last.id.entry.value);
    out.varint(stray.id.slot.value);
    out.zigzag(static_cast<std::int64_t>(stray.ordinal.value - last.ordinal.value));
    last = stray;
  }
  return out.take();
}

bool StrayTraits::unpack(std::string_view octets, std::span<Stray> out) {
  ByteReader in(octets);
  Stray last;
  for (Stray& stray : out) {
    last.id.entry.value += in.varint();
    last.id.slot = Slot(static_cast<std::uint32_t>(in.varint()));
    last.ordinal.value += static_cast<std::uint64_t>(in.zigzag());
    stray = last;
  }
  return in.ok() && in.at_end();
}

bool MessageList::append(const Message& message) {
  const bool stray = message.id <= newest_;
  const bool known = !blocks_.empty() && message.id == newest_;
  if (known || (stray && !strays_.edit().insert({message.id, message.ordinal}))) return false;
  const std::uint64_t number = message.ordinal.value >> block_bits;
  if (blocks_.empty() || blocks_.back().number != number)
    open_block(number, stray ? MessageId{newest_.entry, newest_.slot.next()} : message.id);
  CHECK(tail_.empty() || tail_.back().ordinal < message.ordinal,
        "message {}/{} appended out of order", message.id.entry, message.id.slot);
  Block& block = blocks_.back();
  if (block.live == 0 && block.packed != 0) --empty_blocks_;
  block.packed |= bit_of(message.ordinal);
  block.live |= bit_of(message.ordinal);
  tail_.push_back(message);
  tail_in_order_ &= !stray;
  newest_ = std::max(newest_, message.id);
  ++size_;
  octets_ += message.size;
  return true;
}

void MessageList::open_block(std::uint64_t number, MessageId first) {
  CHECK(blocks_.empty() || blocks_.back().number < number, "block {}", number);
  seal_tail();
  Block block;
  block.number = number;
  block.first = first;
  blocks_.push_back(std::move(block));
}

// The open block becomes octets, of what is still live in it.
void MessageList::seal_tail() {
  if (tail_.empty()) return;
  Block& block = blocks_.back();
  ByteWriter out;
  MessagePacker packer(out);
  for (const Message& message : tail_)
    if ((block.live & bit_of(message.ordinal)) != 0) packer.add(message);
  packer.finish();
  tail_.clear();
  tail_in_order_ = true;
  block.octets.assign(out.str());
  block.octets.shrink_to_fit();
  block.packed = block.live;
  packed_octets_ += block.octets.size();
  free_keys(block);
}

void MessageList::free_keys(const Block& block) {
  if (!keys_->empty()) keys_.edit().retain(block.number, block.live);
}

std::size_t MessageList::unpack(const Block& block, Unpacked& out) const {
  std::size_t n = 0;
  if (is_open(block)) {
    for (const Message& message : tail_)
      if ((block.live & bit_of(message.ordinal)) != 0) out[n++] = message;
    return n;
  }
  ByteReader in(block.octets);
  MessageUnpacker unpacker(in);
  for (std::uint64_t left = block.live == 0 ? 0 : block.packed; left != 0; left &= left - 1) {
    unsigned bit = static_cast<unsigned>(std::countr_zero(left));
    CHECK(unpacker.next(out[n]), "block {}", block.number);
    out[n].ordinal = Ordinal(block.number * block_span + bit);
    if ((block.live >> bit & 1) != 0) ++n;
  }
  return n;
}

std::size_t MessageList::block_at_or_after(Ordinal from) const {
  return blocks_.partition_point(
      [&](const Block& block) { return block.number < from.value >> block_bits; });
}

std::optional<std::size_t> MessageList::block_of(MessageId id) const {
  const std::size_t after =
      blocks_.partition_point([&](const Block& block) { return block.first <= id; });
  if (after == 0) return std::nullopt;
  return after - 1;
}

std::optional<Message> MessageList::find(MessageId id) const {
  if (!strays_->empty())
    if (auto stray = strays_->find(id)) return find(stray->ordinal);
  auto index = block_of(id);
  if (!index) return std::nullopt;
  const Block& block = blocks_[*index];
  if (is_open(block) && tail_in_order_) {
    auto it = std::lower_bound(tail_.begin(), tail_.end(), id,
                               [](const Message& m, MessageId i) { return m.id < i; });
    if (it == tail_.end() || it->id != id || (block.live & bit_of(it->ordinal)) == 0)
      return std::nullopt;
    return *it;
  }
  Unpacked items;
  std::size_t n = unpack(block, items);
  for (std::size_t i = 0; i < n; ++i)
    if (items[i].id == id) return items[i];
  return std::nullopt;
}

std::optional<Message> MessageList::find(Ordinal ordinal) const {
  std::size_t index = block_at_or_after(ordinal);
  if (index == blocks_.size()) return std::nullopt;
  const Block& block = blocks_[index];
  if (block.number != ordinal.value >> block_bits || (block.live & bit_of(ordinal)) == 0)
    return std::nullopt;
  Unpacked items;
  std::size_t n = unpack(block, items);
  for (std::size_t i = 0; i < n; ++i)
    if (items[i].ordinal == ordinal) return items[i];
  return std::nullopt;
}

std::optional<Message> MessageList::first(Ordinal from) const {
  std::optional<Message> found;
  for_each(from, [&](const Message& message) {
    found = message;
    return false;
  });
  return found;
}

std::uint64_t MessageList::count(Ordinal from, std::uint64_t span) const {
  if (span == 0) return 0;
  const Ordinal last = from.next(std::min(span - 1, UINT64_MAX - from.value));
  std::uint64_t found = 0;
  for (std::size_t i = block_at_or_after(from); i < blocks_.size(); ++i) {
    const Block& block = blocks_[i];
    if (block.number > last.value >> block_bits) break;
    std::uint64_t live = block.live;
    if (block.number == from.value >> block_bits) live &= ~(bit_of(from) - 1);
    if (block.number == last.value >> block_bits) live &= bit_of(last) | (bit_of(last) - 1);
    found += static_cast<std::uint64_t>(std::popcount(live));
  }
  return found;
}

std::optional<Message> MessageList::erase(MessageId id) {
  auto found = find(id);
  if (!found) return std::nullopt;
  if (!strays_->empty()) strays_.edit().erase(id);
  const std::size_t index = block_at_or_after(found->ordinal);
  blocks_[index].live &= ~bit_of(found->ordinal);
  --size_;
  octets_ -= found->size;
  after_erase(index);
  return found;
}

std::size_t MessageList::erase_run(std::span<const MessageId> ids, std::vector<Message>& erased) {
  // Without strays the ids of a block rise.
  const std::optional<std::size_t> index = strays_->empty() ? block_of(ids.front()) : std::nullopt;
  if (!index || is_open(blocks_[*index])) {
    if (const auto message = erase(ids.front())) erased.push_back(*message);
    return 1;
  }
  Block& block = blocks_[*index];
  const Block* next = *index + 1 < blocks_.size() ? &blocks_[*index + 1] : nullptr;
  Unpacked items;
  const std::span<const Message> here(items.data(), unpack(block, items));
  auto message = here.begin();
  const std::size_t before = erased.size();
  std::size_t done = 0;
  for (; done < ids.size(); ++done) {
    const MessageId id = ids[done];
    if ((done > 0 && id <= ids[done - 1]) || (next != nullptr && id >= next->first)) break;
    while (message != here.end() && message->id < id)
      ++message;
    if (message == here.end() || message->id != id) continue;
    block.live &= ~bit_of(message->ordinal);
    --size_;
    octets_ -= message->size;
    erased.push_back(*message);
  }
  if (erased.size() > before) after_erase(*index);
  return done;
}

void MessageList::after_erase(std::size_t index) {
  if (size_ == 0) return clear();
  Block& block = blocks_[index];
  int live = std::popcount(block.live);
  if (live == 0) {
    ++empty_blocks_;
    free_keys(block);
    if (!is_open(block)) {
      packed_octets_ -= block.octets.size();
      std::string().swap(block.octets);
    }
    while (blocks_.front().live == 0) {
      blocks_.pop_front();
      --empty_blocks_;
    }
    if (empty_blocks_ > sweep_threshold && empty_blocks_ > blocks_.size() / 2) sweep_empty_blocks();
  } else if (!is_open(block) && live * 4 <= std::popcount(block.packed)) {
    Unpacked items;
    std::size_t n = unpack(block, items);
    ByteWriter out;
    MessagePacker packer(out);
    for (std::size_t i = 0; i < n; ++i)
      packer.add(items[i]);
    packer.finish();
    packed_octets_ -= block.octets.size();
    std::string(out.str()).swap(block.octets);
    packed_octets_ += block.octets.size();
    block.packed = block.live;
    free_keys(block);
  }
}

// Keeps the open block, even when nothing in it is live: `tail_` belongs to it.
void MessageList::sweep_empty_blocks() {
  const Block* open = tail_.empty() ? nullptr : &blocks_.back();
  bool open_is_empty = open != nullptr && open->live == 0;
  decltype(blocks_) kept;
  for (std::size_t i = 0; i < blocks_.size(); ++i)
    if (blocks_[i].live != 0 || &blocks_[i] == open) kept.push_back(std::move(blocks_[i]));
  blocks_ = std::move(kept);
  empty_blocks_ = open_is_empty ? 1 : 0;
}

void MessageList::clear() {
  blocks_.clear();
  tail_.clear();
  tail_in_order_ = true;
  newest_ = MessageId();
  strays_ = {};
  keys_.reset();
  empty_blocks_ = 0;
  size_ = octets_ = 0;
  packed_octets_ = 0;
}

void MessageList::read(Ordinal from, std::size_t limit, std::vector<Message>& out) const {
  if (limit == 0) return;
  for_each(from, [&](const Message& message) {
    out.push_back(message);
    return --limit > 0;
  });
}

std::size_t MessageList::memory_octets() const {
  return blocks_.size() * (sizeof(Block) + allocator_overhead) + packed_octets_ +
         tail_.capacity() * sizeof(Message) + strays_->memory_octets() + keys_->memory_bytes();
}

// Count, then the ordinals as (gap, run) pairs, then the packed messages. If any of them has an
// order key, the packed messages end with the key (u64) of each.
void MessageList::encode(ByteWriter& out, Ordinal from, std::uint64_t limit) const {
  ByteWriter ordinals, packed;
  MessagePacker packer(packed);
  std::uint64_t expected = 0, gap = 0, run = 0, written = 0;
  for_each(from, [&](const Message& message) {
    packer.add(message);
    if (run > 0 && message.ordinal.value == expected) {
      ++run;
    } else {
      if (run > 0) ordinals.varint(gap), ordinals.varint(run);
      gap = message.ordinal.value - expected;
      run = 1;
    }
    expected = message.ordinal.value + 1;
    return ++written < limit;
  });
  if (run > 0) ordinals.varint(gap), ordinals.varint(run);
  packer.finish();
  if (!keys_->empty()) encode_keys(packed, from, written);
  out.varint(written);
  out.raw(ordinals.str());
  out.string(packed.str());
}

void MessageList::encode_keys(ByteWriter& out, Ordinal from, std::uint64_t count) const {
  ByteWriter keys;
  bool has_keys = false;
  for_each(from, [&](const Message& message) {
    const OrderKey key = key_of(message.ordinal);
    has_keys |= bool(key);
    keys.u64_be(key.value);
    return --count > 0;
  });
  if (has_keys) out.raw(keys.str());
}

bool MessageList::decode(ByteReader& in) {
  std::uint64_t left = in.varint();
  std::vector<std::pair<std::uint64_t, std::uint64_t>> runs;
  for (std::uint64_t seen = 0; in.ok() && seen < left;) {
    std::uint64_t gap = in.varint(), run = in.varint();
    if (run == 0 || run > left - seen) return clear(), false;
    runs.emplace_back(gap, run);
    seen += run;
  }
  ByteReader packed(in.string());
  if (!in.ok()) return clear(), false;
  MessageUnpacker unpacker(packed);
  Message message;
  std::uint64_t ordinal = 0;
  for (auto [gap, run] : runs) {
    ordinal += gap;
    for (; run > 0; --run) {
      bool fine = unpacker.next(message);
      message.ordinal = Ordinal(ordinal++);
      if (!fine || (!empty() && message.ordinal <= tail_.back().ordinal)) return clear(), false;
      if (!append(message)) return clear(), false;
    }
  }
  if (packed.at_end()) return true;
  ordinal = 0;
  for (auto [gap, run] : runs)
    for (ordinal += gap; run > 0; --run, ++ordinal)
      if (const OrderKey key(packed.u64_be()); key) set_key(Ordinal(ordinal), key);
  if (!packed.ok() || !packed.at_end()) return clear(), false;
  return true;
}

}  // namespace warren::queue
