#include "broker/ctl/backup/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace warren::ctl::backup {

namespace {

constexpr std::size_t file_piece_bytes = 1u << 20;

std::unexpected<Failure> system_failure(const Path& path, int error = errno) {
  return std::unexpected(Failure{path.string() + ": " + std::generic_category().message(error),
                                 exit_data, error == ENOSPC || error == EDQUOT || error == EFBIG});
}

std::string checksum_text(XXH128_hash_t hash) {
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

Checked<> sync_directory(const Path& directory) {
  const auto opened = File::open(directory, O_RDONLY | O_DIRECTORY);
  if (!opened) return std::unexpected(opened.error());
  return opened->sync();
}

}  // namespace

std::unexpected<Failure> damaged(const Path& file) {
  return failure(file.string() + ": the file is damaged");
}

Checked<File> File::open(const Path& path, int flags) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor >= 0) return File(path, descriptor);
  return errno == ENOENT ? failure(path.string() + ": the file is missing") : system_failure(path);
}

// Network file systems lack O_TMPFILE.
Checked<File> File::open_scratch(const Path& directory) {
  const Path path = directory / unfinished_file;
  auto file = open(path, O_RDWR | O_CREAT | O_TRUNC);
  if (file && ::unlink(path.c_str()) != 0) return system_failure(path);
  return file;
}

File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Checked<std::uint64_t> File::size() const {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) return system_failure(path_);
  return static_cast<std::uint64_t>(status.st_size);
}

Checked<> File::read(std::uint64_t offset, std::span<char> bytes) const {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pread(descriptor_, bytes.data() + done, bytes.size() - done,
                                  static_cast<off_t>(offset + done));
    if (count <= 0) return count == 0 ? damaged(path_) : system_failure(path_);
    done += static_cast<std::size_t>(count);
  }
  return {};
}

Checked<> File::write(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0) return system_failure(path_);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

Checked<> File::sync() const {
  if (::fsync(descriptor_) != 0) return system_failure(path_);
  return {};
}

Checked<> File::lock(int operation) const {
  if (::flock(descriptor_, operation | LOCK_NB) == 0) return {};
  if (errno != EWOULDBLOCK) return system_failure(path_);
  return failure("another warrenctl is using " + path_.parent_path().string(), exit_timeout);
}

std::string checksum_of(std::string_view bytes) {
  return checksum_text(XXH3_128bits(bytes.data(), bytes.size()));
}

struct FileWriter::State {
  explicit State(File opened) : file(std::move(opened)) {
    XXH3_INITSTATE(&hash);
    XXH3_128bits_reset(&hash);
  }

  XXH3_state_t hash;
  File file;
  std::string unwritten;
  std::uint64_t size = 0;
  bool is_committed = false;
};

FileWriter::FileWriter(std::unique_ptr<State> state) : state_(std::move(state)) {}
FileWriter::FileWriter(FileWriter&&) noexcept = default;

FileWriter::~FileWriter() {
  if (state_ && !state_->is_committed) ::unlink(state_->file.path().c_str());
}

Checked<FileWriter> FileWriter::create(const Path& directory) {
  const Path path = directory / unfinished_file;
  ::unlink(path.c_str());
  auto file = File::open(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return std::unexpected(file.error());
  return FileWriter(std::make_unique<State>(*std::move(file)));
}

Checked<> FileWriter::append(std::string_view bytes) {
  state_->size += bytes.size();
  state_->unwritten += bytes;
  if (state_->unwritten.size() < file_piece_bytes) return {};
  XXH3_128bits_update(&state_->hash, state_->unwritten.data(), state_->unwritten.size());
  const Checked<> written = state_->file.write(state_->unwritten);
  state_->unwritten.clear();
  return written;
}

std::uint64_t FileWriter::size() const {
  return state_->size;
}

std::string FileWriter::checksum() const {
  XXH3_state_t hash;
  XXH3_copyState(&hash, &state_->hash);
  XXH3_128bits_update(&hash, state_->unwritten.data(), state_->unwritten.size());
  return checksum_text(XXH3_128bits_digest(&hash));
}

Checked<> FileWriter::commit(const std::string& name) {
  const Path& path = state_->file.path();
  Checked<> done = state_->file.write(state_->unwritten);
  if (done) done = state_->file.sync();
  if (done) done = rename_durably(path, path.parent_path() / name);
  state_->is_committed = done.has_value();
  return done;
}

Checked<> check_file(const Path& file, std::string_view checksum) {
  const auto opened = File::open(file, O_RDONLY);
  if (!opened) return std::unexpected(opened.error());
  const auto size = opened->size();
  if (!size) return std::unexpected(size.error());
  XXH3_state_t hash;
  XXH3_INITSTATE(&hash);
  XXH3_128bits_reset(&hash);
  std::string piece;
  for (std::uint64_t offset = 0; offset < *size; offset += piece.size()) {
    piece.resize(std::min<std::uint64_t>(file_piece_bytes, *size - offset));
    if (auto read = opened->read(offset, piece); !read) return read;
    XXH3_128bits_update(&hash, piece.data(), piece.size());
  }
  if (checksum_text(XXH3_128bits_digest(&hash)) != checksum) return damaged(file);
  return {};
}

Checked<std::string> read_whole(const Path& file) {
  const auto opened = File::open(file, O_RDONLY);
  if (!opened) return std::unexpected(opened.error());
  const auto size = opened->size();
  if (!size) return std::unexpected(size.error());
  std::string bytes(*size, '\0');
  if (auto read = opened->read(0, bytes); !read) return std::unexpected(read.error());
  return bytes;
}

Checked<std::string> read_checked(const Path& file, std::string_view checksum) {
  auto bytes = read_whole(file);
  if (bytes && checksum_of(*bytes) != checksum) return damaged(file);
  return bytes;
}

Checked<> write_whole(const Path& file, std::string_view bytes) {
  auto writer = FileWriter::create(file.parent_path());
  if (!writer) return std::unexpected(writer.error());
  const Checked<> done = writer->append(bytes);
  return done ? writer->commit(file.filename().string()) : done;
}

Checked<> rename_durably(const Path& from, const Path& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return system_failure(to);
  return sync_directory(to.parent_path());
}

Checked<> make_directory(const Path& directory) {
  if (::mkdir(directory.c_str(), S_IRWXU) == 0) return sync_directory(directory / "..");
  if (errno != EEXIST) return system_failure(directory);
  return {};
}

Checked<> remove_tree(const Path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return system_failure(path, error.value());
  return {};
}

Checked<std::vector<std::string>> names_in(const Path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename().string());
  if (error) return system_failure(directory, error.value());
  std::ranges::sort(names);
  return names;
}

}  // namespace warren::ctl::backup
