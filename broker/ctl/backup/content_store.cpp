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

}  // namespace

std::string checksum_in_name(std::string_view name) {
  if (!name.ends_with(data_suffix)) return "";
  name.remove_suffix(data_suffix.size());
  name.remove_prefix(name.rfind('-') + 1);
  return std::string(name.size() == checksum_size ? name : "");
}

ContentStore::ContentStore(Path directory, std::string prefix)
    : directory_(std::move(directory)),
      prefix_(std::move(prefix)),
      locations_(std::bind_front(&ContentStore::read_file, this)) {}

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
  if (checksum_of(list) != checksum || !add_file(name, list, content_bytes)) return damaged(path);
  return {};
}

Checked<> ContentStore::load_existing(const std::function<void()>& after_each_file) {
  const auto names = names_in(directory_);
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix_) || checksum_in_name(name).empty()) continue;
    last_number_ = std::strtoull(name.c_str() + prefix_.size(), nullptr, 10);
    if (check_file(directory_ / name, checksum_in_name(name))) (void)load(name);
    after_each_file();
  }
  return {};
}

bool ContentStore::add_file(const std::string& name, std::string_view list,
                            std::uint64_t content_bytes) {
  const auto bytes = static_cast<std::uint32_t>(content_bytes);
  if (!locations_.add(static_cast<std::uint32_t>(files_.size()), list, bytes)) return false;
  files_.push_back({name, bytes});
  return true;
}

Checked<bool> ContentStore::mark_live(MessageId id) {
  const auto location = find(id);
  if (!location) return std::unexpected(location.error());
  if (*location) files_[(*location)->file].live_bytes += (*location)->length;
  return location->has_value();
}

void ContentStore::reuse_through(MessageId newest) {
  for (DataFile& file : files_) {
    file.reused_through = newest;
    file.is_sparse = file.live_bytes * 4 < file.content_bytes;
  }
}

Checked<> ContentStore::reinstate(MessageId id) {
  const auto location = locations_.find(id);
  if (!location) return std::unexpected(location.error());
  if (*location) files_[(*location)->file].is_sparse = false;
  return {};
}

// An older file is never used instead of a forgotten one, because it may be from before a rollback.
Checked<std::optional<ContentLocation>> ContentStore::find(MessageId id) {
  auto location = locations_.find(id);
  if (!location || !*location) return location;
  const DataFile& file = files_[(*location)->file];
  if (file.is_sparse || id > file.reused_through.value_or(id)) return std::nullopt;
  return location;
}

Checked<> ContentStore::read_file(std::uint32_t number, std::uint32_t offset,
                                  std::span<char> bytes) {
  auto file = open_.find(number);
  if (file == open_.end()) {
    if (open_.size() == max_open_files) open_.clear();
    auto opened = File::open(directory_ / files_[number].name, O_RDONLY);
    if (!opened) return std::unexpected(opened.error());
    file = open_.emplace(number, *std::move(opened)).first;
  }
  return file->second.read(offset, bytes);
}

Checked<std::string_view> ContentStore::read(MessageId id) {
  const auto found = find(id);
  if (!found) return std::unexpected(found.error());
  if (!*found)
    return failure(
        fmt::format("no file in {} has message {}.{}", directory_.string(), id.entry, id.slot));
  const ContentLocation location = **found;
  const bool is_later = location.file == buffered_.file && location.offset >= buffered_.offset;
  if (!is_later || location.end() > buffered_.end()) {
    ContentLocation range = location;
    // Reads ahead only if this content closely follows the previous one.
    if (is_later && location.offset < buffered_.end() + read_ahead_gap)
      range.length =
          std::max(range.length,
                   std::min(read_ahead_bytes, files_[range.file].content_bytes - range.offset));
    buffered_ = {};
    buffer_.resize(range.length);
    if (auto done = read_file(range.file, range.offset, buffer_); !done)
      return std::unexpected(done.error());
    buffered_ = range;
  }
  return std::string_view(buffer_).substr(location.offset - buffered_.offset, location.length);
}

void ContentStore::release() {
  locations_.release_cache();
  open_.clear();
  std::string().swap(buffer_);
  buffered_ = {};
}

Checked<> ContentStore::add(MessageId id, std::string_view content) {
  if (!writer_) {
    auto created = FileWriter::create(directory_);
    if (!created) return std::unexpected(created.error());
    writer_.emplace(*std::move(created));
  }
  list_.varint(id.entry.value);
  list_.varint(id.slot.value);
  list_.varint(content.size());
  return writer_->append(content);
}

Checked<> ContentStore::flush() {
  if (!writer_) return {};
  FileWriter writer = *std::move(writer_);
  writer_.reset();
  const std::uint64_t content_bytes = writer.size();
  const std::string list = std::exchange(list_, {}).take();
  ByteWriter footer;
  footer.raw(checksum_of(list));
  footer.u64_be(list.size());
  for (const std::string* piece : {&list, &footer.str()})
    if (auto done = writer.append(*piece); !done) return done;
  const std::string name =
      fmt::format("{}{:010}-{}{}", prefix_, ++last_number_, writer.checksum(), data_suffix);
  if (auto done = writer.commit(name); !done) return done;
  if (!add_file(name, list, content_bytes)) return damaged(directory_ / name);
  return {};
}

}  // namespace warren::ctl::backup
