#include "broker/ctl/backup/content_store.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace warren::ctl::backup {

namespace {

constexpr std::string_view data_suffix = ".data";
constexpr std::size_t footer_size = checksum_size + 8;
constexpr std::size_t max_open_files = 128;
constexpr std::uint32_t read_ahead_bytes = 64u << 10, read_ahead_gap = 4u << 10;

bool is_before(const ContentStore::Location& one, const ContentStore::Location& other) {
  if (one.entry != other.entry) return one.entry.value < other.entry.value;
  return one.slot != other.slot ? one.slot.value < other.slot.value : one.file > other.file;
}

}  // namespace

std::string checksum_in_name(std::string_view name) {
  if (!name.ends_with(data_suffix)) return "";
  name.remove_suffix(data_suffix.size());
  name.remove_prefix(name.rfind('-') + 1);
  return std::string(name.size() == checksum_size ? name : "");
}

Checked<> ContentStore::load(const std::string& name) {
  const Path path = directory_ / name;
  const auto file = File::open(path, O_RDONLY);
  if (!file) return std::unexpected(file.error());
  const std::uint64_t size = file->size().value_or(0);
  if (size < footer_size || size > UINT32_MAX) return damaged(path);
  std::string footer(footer_size, '\0');
  if (auto done = file->read(size - footer_size, footer); !done) return done;
  ByteReader in(footer);
  const std::string_view checksum = in.raw(checksum_size);
  const std::uint64_t length = in.u64_be();
  if (length > size - footer_size) return damaged(path);
  const std::uint64_t content_bytes = size - footer_size - length;
  std::string list(length, '\0');
  if (auto done = file->read(content_bytes, list); !done) return done;
  if (checksum_of(list) != checksum || !add_list(name, list, content_bytes)) return damaged(path);
  return {};
}

Checked<> ContentStore::load_existing(const std::function<void()>& after_each_file) {
  const auto names = names_in(directory_);
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix_) || checksum_in_name(name).empty()) continue;
    last_number_ = std::strtoull(name.c_str() + prefix_.size(), nullptr, 10);
    if (read_checked(directory_ / name, checksum_in_name(name))) (void)load(name);
    after_each_file();
  }
  return {};
}

bool ContentStore::add_list(const std::string& name, std::string_view list,
                            std::uint64_t content_bytes) {
  const std::size_t before = locations_.size();
  std::uint64_t offset = 0;
  ByteReader in(list);
  while (!in.at_end()) {
    locations_.push_back({EntryIndex(in.varint()), Slot(static_cast<std::uint32_t>(in.varint())),
                          static_cast<std::uint32_t>(names_.size()),
                          static_cast<std::uint32_t>(offset),
                          static_cast<std::uint32_t>(in.varint())});
    offset += locations_.back().length;
  }
  names_.push_back(name);
  if (in.ok() && offset == content_bytes) return true;
  locations_.resize(before);
  return false;
}

void ContentStore::sort_locations() {
  if (sorted_ == locations_.size()) return;
  const auto from = locations_.begin() + static_cast<std::ptrdiff_t>(sorted_ - (sorted_ > 0));
  if (!std::is_sorted(from, locations_.end(), is_before))
    std::sort(locations_.begin(), locations_.end(), is_before);
  sorted_ = locations_.size();
}

const ContentStore::Location* ContentStore::find(MessageId id) {
  sort_locations();
  std::size_t place = last_found_ + 1;
  if (place >= locations_.size() || locations_[place].id() != id ||
      locations_[last_found_].id() == id) {
    const Location first{id.entry, id.slot, UINT32_MAX};
    place = static_cast<std::size_t>(
        std::lower_bound(locations_.begin(), locations_.end(), first, is_before) -
        locations_.begin());
  }
  if (place == locations_.size() || locations_[place].id() != id) return nullptr;
  last_found_ = place;
  return &locations_[place];
}

void ContentStore::keep_only(std::span<const MessageId> live) {
  std::vector<std::uint64_t> all_bytes(names_.size()), live_bytes(names_.size());
  for (const Location& location : locations_)
    all_bytes[location.file] += location.length;
  std::vector<Location> kept;
  for (const MessageId id : live)
    if (const Location* location = find(id)) {
      kept.push_back(*location);
      live_bytes[location->file] += location->length;
    }
  std::erase_if(
      kept, [&](const Location& one) { return live_bytes[one.file] * 4 < all_bytes[one.file]; });
  locations_ = std::move(kept);
  sorted_ = locations_.size();
}

Checked<std::string_view> ContentStore::read(MessageId id) {
  const Location* location = find(id);
  if (location == nullptr)
    return failure(
        fmt::format("no file in {} has message {}.{}", directory_.string(), id.entry, id.slot));
  const bool is_buffered = location->file == buffered_.file &&
                           location->offset >= buffered_.offset &&
                           location->end() <= buffered_.end();
  if (is_buffered)
    return std::string_view(buffer_).substr(location->offset - buffered_.offset, location->length);
  auto file = open_.find(location->file);
  if (file == open_.end()) {
    if (open_.size() == max_open_files) open_.clear();
    auto opened = File::open(directory_ / names_[location->file], O_RDONLY);
    if (!opened) return std::unexpected(opened.error());
    file = open_.emplace(location->file, *std::move(opened)).first;
  }
  // Reads ahead only if this content closely follows the previous one.
  Location range = *location;
  if (range.file == buffered_.file && range.offset - buffered_.end() < read_ahead_gap)
    for (const Location& next : std::span(locations_).subspan(last_found_ + 1)) {
      if (next.file != range.file || next.offset != range.end() ||
          range.length + next.length > read_ahead_bytes)
        break;
      range.length += next.length;
    }
  buffered_ = {};
  buffer_.resize(range.length);
  if (auto done = file->second.read(range.offset, buffer_); !done)
    return std::unexpected(done.error());
  buffered_ = range;
  return std::string_view(buffer_).substr(0, location->length);
}

void ContentStore::add(MessageId id, std::string_view content) {
  if (contents_.empty()) contents_.reserve(file_bytes + file_bytes / 4);
  contents_ += content;
  list_.varint(id.entry.value);
  list_.varint(id.slot.value);
  list_.varint(content.size());
}

Checked<> ContentStore::flush() {
  if (contents_.empty()) return {};
  const std::size_t content_bytes = contents_.size();
  const std::string list = std::exchange(list_, {}).take();
  ByteWriter footer;
  footer.raw(checksum_of(list));
  footer.u64_be(list.size());
  const std::string bytes = std::exchange(contents_, {}) + list + footer.str();
  const std::string name =
      fmt::format("{}{:010}-{}{}", prefix_, ++last_number_, checksum_of(bytes), data_suffix);
  if (auto written = write_whole(directory_ / name, bytes); !written) return written;
  add_list(name, list, content_bytes);
  return {};
}

}  // namespace warren::ctl::backup
