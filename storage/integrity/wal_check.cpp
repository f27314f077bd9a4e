#include "storage/integrity/wal_check.h"

#include <rocksdb/env.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <vector>

#include "storage/disk/log_padding.h"
#include "storage/integrity/crc32c.h"
#include "storage/integrity/flipped_bit.h"
#include "storage/wal_format.h"

namespace warren::storage {

namespace {

using wal::batch_header_size;
using wal::block_size;
using wal::header_size;
using wal::little_endian;
using enum wal::RecordType;

// One log file, one block in memory at a time.
class WalFile {
 public:
  static std::unique_ptr<WalFile> open(rocksdb::Env& env, const std::string& path) {
    auto file = std::unique_ptr<WalFile>(new WalFile);
    file->path = path;
    if (!env.GetFileSize(path, &file->size_).ok()) return nullptr;
    if (!env.NewRandomAccessFile(path, &file->file_, rocksdb::EnvOptions()).ok()) return nullptr;
    return file;
  }

  std::uint64_t size() const { return size_; }
  bool failed() const { return failed_; }

  // The octets from `offset` to the end of its block or of the file.
  rocksdb::Slice rest_of_block(std::uint64_t offset) {
    const std::uint64_t start = offset / block_size * block_size;
    if (!loaded_ || start != start_) load(start);
    const std::size_t within = std::min<std::size_t>(offset - start, block_.size());
    return {block_.data() + within, block_.size() - within};
  }

  std::string path;

 private:
  void load(std::uint64_t start) {
    buffer_.resize(block_size);
    start_ = start;
    loaded_ = true;
    block_ = {};
    // A batch that was cut at a block's end: RocksDB calls reading nothing there an error.
    if (start >= size_) return;
    const std::size_t want = std::min<std::uint64_t>(block_size, size_ - start);
    if (!file_->Read(start, want, &block_, buffer_.data()).ok() || block_.size() != want) {
      failed_ = true;
      block_ = {};
    }
  }

  std::unique_ptr<rocksdb::RandomAccessFile> file_;
  std::uint64_t size_ = 0;
  std::string buffer_;
  rocksdb::Slice block_;
  std::uint64_t start_ = 0;
  bool loaded_ = false;
  bool failed_ = false;
};

struct Record {
  std::uint8_t type = 0;
  rocksdb::Slice payload;
  std::size_t size() const { return header_size + payload.size(); }
};

// A record whose checksum holds, at the front of what is left of a block.
std::optional<Record> parse_record(rocksdb::Slice rest) {
  if (rest.size() < header_size) return std::nullopt;
  const char* data = rest.data();
  const std::uint8_t type = static_cast<std::uint8_t>(data[6]);
  const std::size_t length = little_endian(data + 4, 2);
  if (type < full || type > last || length > rest.size() - header_size) return std::nullopt;
  const std::uint32_t crc = crc32c_mask(crc32c_extend(0, data + 6, 1 + length));
  if (crc != little_endian(data, 4)) return std::nullopt;
  return Record{type, {data + header_size, length}};
}

struct BatchHeader {
  std::uint64_t sequence = 0;
  std::uint64_t count = 0;
};

enum class Step : std::uint8_t { batch, end, damage };

// Reads whole batches from an offset on.
class BatchReader {
 public:
  BatchReader(WalFile& file, std::uint64_t offset) : file_(file), offset_(offset) {}

  // After batch: header() and offset() behind it. After damage: damage_offset(), batch_start().
  Step next() {
    std::string head;
    bool inside = false;
    batch_start_ = offset_;
    while (true) {
      skip_filler();
      if (offset_ >= file_.size()) return inside ? damaged() : Step::end;
      if (!inside) batch_start_ = offset_;
      auto record = parse_record(file_.rest_of_block(offset_));
      if (!record) return damaged();
      const bool opens = record->type == full || record->type == first;
      if (opens == inside) return damaged();
      inside = true;
      const std::size_t missing = batch_header_size - head.size();
      head.append(record->payload.data(), std::min(record->payload.size(), missing));
      const bool closes = record->type == full || record->type == last;
      if (closes && head.size() < batch_header_size) return damaged();
      offset_ += record->size();
      if (!closes) continue;
      header_ = {little_endian(head.data(), 8), little_endian(head.data() + 8, 4)};
      return Step::batch;
    }
  }

  const BatchHeader& header() const { return header_; }
  std::uint64_t damage_offset() const { return offset_; }
  std::uint64_t batch_start() const { return batch_start_; }

 private:
  void skip_filler() {
    const std::uint64_t left = block_size - offset_ % block_size;
    if (left < header_size && offset_ + left <= file_.size()) offset_ += left;
  }
  Step damaged() { return Step::damage; }

  WalFile& file_;
  std::uint64_t offset_;
  std::uint64_t batch_start_ = 0;
  BatchHeader header_;
};

// Is there a whole batch anywhere at or after `from`? Its sequence must not be below `least`: an
// older file's octets inside a message are no batch of ours.
bool has_intact_batch(WalFile& file, std::uint64_t from, std::uint64_t least) {
  for (std::uint64_t offset = from; offset < file.size(); ++offset) {
    auto record = parse_record(file.rest_of_block(offset));
    if (!record || (record->type != full && record->type != first)) continue;
    BatchReader reader(file, offset);
    if (reader.next() == Step::batch && reader.header().sequence >= least) return true;
  }
  return false;
}

// In how many bits the file differs from padding, from `offset` to its end. Exact only below 2.
unsigned distance_from_padding(WalFile& file, std::uint64_t offset) {
  unsigned bits = 0;
  for (; offset < file.size() && bits < 2; offset += block_size - offset % block_size)
    bits += LogPadding::distance(file.rest_of_block(offset).ToStringView());
  return bits;
}

class WalCheck {
 public:
  WalReport run(std::vector<std::unique_ptr<WalFile>> files) {
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (walk(*files[i])) continue;
      if (report_.verdict != WalVerdict::corrupt) look_behind(files, i);
      break;
    }
    for (const auto& file : files)
      if (file->failed()) {
        report_.verdict = WalVerdict::unreadable;
        report_.file = file->path;
        report_.text = "cannot be read";
      }
    return report_;
  }

 private:
  // True: intact to its end.
  bool walk(WalFile& file) {
    BatchReader reader(file, 0);
    while (true) {
      const Step step = reader.next();
      if (step == Step::end) return true;
      if (step == Step::damage) {
        note_damage(file, reader);
        return false;
      }
      const BatchHeader& header = reader.header();
      // Files whose batches are flushed go one by one, in any order: between two files a power cut
      // may leave such a gap. That no needed file is missing is the manifest's to know.
      const bool may_be_gap = reader.batch_start() == 0 && header.sequence > expected_.value_or(0);
      if (expected_ && !may_be_gap && header.count != 0 && header.sequence != *expected_) {
        note(file, WalVerdict::corrupt, reader,
             "batches are missing or duplicated at sequence " + std::to_string(header.sequence));
        return false;
      }
      expected_ = header.sequence + header.count;
      ++report_.batches;
    }
  }
  void note_damage(WalFile& file, const BatchReader& reader) {
    const unsigned distance = distance_from_padding(file, reader.batch_start());
    const rocksdb::Slice rest = file.rest_of_block(reader.damage_offset());
    if (distance == 0)
      note(file, WalVerdict::padded, reader, "the file ends in padding");
    else if (distance == 1 && rest.size() >= header_size)  // less may be the start of a record
      note(file, WalVerdict::corrupt, reader, "one bit of the padding is wrong");
    else if (one_bit_is_flipped({rest.data(), rest.size()}))
      note(file, WalVerdict::corrupt, reader, "one bit of a record is wrong");
    else
      note(file, WalVerdict::torn, reader, "a record is cut short or its checksum is wrong");
  }
  void note(const WalFile& file, WalVerdict verdict, const BatchReader& reader, std::string text) {
    report_.verdict = verdict;
    report_.file = file.path;
    report_.offset = verdict == WalVerdict::torn ? reader.damage_offset() : reader.batch_start();
    report_.keep = reader.batch_start();
    report_.text = std::move(text);
  }
  void look_behind(const std::vector<std::unique_ptr<WalFile>>& files, std::size_t damaged) {
    const std::uint64_t least = expected_.value_or(0);
    bool found = has_intact_batch(*files[damaged], report_.keep + 1, least);
    for (std::size_t i = damaged + 1; i < files.size() && !found; ++i)
      found = has_intact_batch(*files[i], 0, least);
    if (!found) return;
    report_.verdict = WalVerdict::corrupt;
    report_.text += ", and intact batches follow it";
  }

  WalReport report_;
  std::optional<std::uint64_t> expected_;
};

}  // namespace

WalReport check_wal(rocksdb::Env& env, const std::string& directory) {
  std::vector<std::string> names;
  if (!env.GetChildren(directory, &names).ok())
    return {WalVerdict::unreadable, directory, 0, 0, "cannot be listed"};
  std::vector<std::pair<std::uint64_t, std::string>> logs;
  for (const std::string& name : names)
    if (auto number = wal::file_number(name)) logs.emplace_back(*number, directory + "/" + name);
  std::sort(logs.begin(), logs.end());
  std::vector<std::unique_ptr<WalFile>> files;
  for (const auto& [number, path] : logs) {
    files.push_back(WalFile::open(env, path));
    if (!files.back()) return {WalVerdict::unreadable, path, 0, 0, "cannot be opened"};
  }
  return WalCheck().run(std::move(files));
}

std::string cut_torn_tail(rocksdb::Env& env, const WalReport& report) {
  std::unique_ptr<rocksdb::WritableFile> file;
  rocksdb::Status status = env.ReopenWritableFile(report.file, &file, rocksdb::EnvOptions());
  if (status.ok()) status = file->Truncate(report.keep);
  if (status.ok()) status = file->Sync();
  if (status.ok()) status = file->Close();
  return status.ok() ? std::string() : status.ToString();
}

}  // namespace warren::storage
