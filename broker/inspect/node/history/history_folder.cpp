#include "broker/inspect/node/history/history_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "broker/history/collection.h"
#include "broker/runtime/log.h"
#include "broker/runtime/resources.h"
#include "storage/integrity/crc32c.h"

namespace warren::inspect {

namespace {

constexpr std::uint64_t history_header_bytes = 8;
constexpr std::uint64_t max_history_file_bytes = 3 * history::max_memory_bytes;
// The last space of a disk is left to the store.
constexpr std::uint64_t history_min_free_bytes = 32u << 20;

std::uint32_t record_checksum(std::string_view record) {
  return storage::crc32c_mask(storage::crc32c_extend(0, record.data(), record.size()));
}

struct HistoryFile {
  std::optional<history::Archive> archive;
  std::uint64_t size = 0;
  bool is_complete = false;
};

HistoryFile read_history_file(const std::filesystem::path& path) {
  std::error_code error;
  HistoryFile file{.size = std::filesystem::file_size(path, error)};
  if (error || file.size > max_history_file_bytes) return file;
  std::string bytes(file.size, '\0');
  std::ifstream(path, std::ios::binary).read(bytes.data(), std::ssize(bytes));
  for (ByteReader in(bytes); !in.at_end();) {
    const std::uint32_t length = in.u32_be(), checksum = in.u32_be();
    const std::string_view encoded = in.raw(length);
    if (!in.ok() || checksum != record_checksum(encoded)) return file;
    std::optional<history::Record> record = history::Record::decode(encoded);
    if (!record || record->after != (file.archive ? file.archive->last : history::Period()))
      return file;
    if (file.archive)
      std::move(*record).append_to(*file.archive);
    else
      file.archive = std::move(record->part);
  }
  file.is_complete = true;
  return file;
}

bool write_completely(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

}  // namespace

std::uint64_t HistoryFolder::stored_bytes(std::string_view record) {
  return history_header_bytes + record.size();
}

std::filesystem::path HistoryFolder::file_of(const history::RunId& run) const {
  return path_ /
         fmt::format("{}-{}-{}-{}.samples", run.node, run.incarnation, run.number, run.first);
}

void HistoryFolder::load(const std::function<void(history::Archive, std::uint64_t)>& visit) const {
  std::error_code error;
  std::vector<std::filesystem::path> paths;
  for (std::filesystem::directory_iterator entry(path_, error), end; !error && entry != end;
       entry.increment(error))
    paths.push_back(entry->path());
  for (const std::filesystem::path& path : paths) {
    if (path.extension() == ".new") std::filesystem::remove(path, error);
    if (path.extension() != ".samples") continue;
    HistoryFile file = read_history_file(path);
    if (file.archive && path != file_of(file.archive->run)) file = {};
    if (!file.archive || !file.is_complete)
      runtime::log_warning(
          "{} is damaged or was cut short. Charts have a gap there, unless another node has a copy",
          path.string());
    if (file.archive)
      visit(*std::move(file.archive), file.is_complete ? file.size : 0);
    else
      std::filesystem::remove(path, error);
  }
}

// Returns the reason for a failure. Only a replacement is synced, because a power cut could
// otherwise cost the whole file.
std::string HistoryFolder::try_write(const std::filesystem::path& file, std::string_view record,
                                     bool replaces) const {
  std::error_code error;
  if (replaces) std::filesystem::create_directory(path_, error);
  if (error) return error.message();
  if (runtime::free_disk_octets(path_.string()) < history_min_free_bytes + record.size())
    return "the disk is almost full";
  ByteWriter header;
  header.u32_be(static_cast<std::uint32_t>(record.size()));
  header.u32_be(record_checksum(record));
  const std::string target = file.string() + (replaces ? ".new" : "");
  const int flags = O_WRONLY | O_CLOEXEC | O_NONBLOCK | (replaces ? O_CREAT | O_TRUNC : O_APPEND);
  const int descriptor = ::open(target.c_str(), flags, 0666);
  const bool is_written =
      descriptor >= 0 && write_completely(descriptor, header.str()) &&
      write_completely(descriptor, record) &&
      (!replaces || (::fsync(descriptor) == 0 && ::rename(target.c_str(), file.c_str()) == 0));
  const std::string reason = is_written ? "" : std::generic_category().message(errno);
  if (descriptor >= 0) ::close(descriptor);
  if (!is_written && replaces) std::filesystem::remove(target, error);
  return reason;
}

bool HistoryFolder::write(const history::RunId& run, std::string_view record, bool replaces) {
  const std::string reason = try_write(file_of(run), record, replaces);
  const bool was_failing = std::exchange(is_failing_, !reason.empty());
  if (is_failing_ && !was_failing)
    runtime::log_warning(
        "cannot write the history of charts to {}: {}. It is kept in memory until writing works "
        "again",
        path_.string(), reason);
  if (was_failing && !is_failing_)
    runtime::log_info("the history of charts is written to {} again", path_.string());
  return !is_failing_;
}

void HistoryFolder::remove(const history::RunId& run) const {
  std::error_code absent;
  std::filesystem::remove(file_of(run), absent);
}

}  // namespace warren::inspect
