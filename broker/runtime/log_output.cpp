#include "broker/runtime/log_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace warren::runtime {

namespace {
// How long to wait for a slow reader. After a line is lost, writes do not wait until one succeeds.
constexpr int write_timeout_ms = 20;
}  // namespace

LogOutput::LogOutput(int descriptor) : descriptor_(descriptor) {
  open_without_waiting();
}

std::expected<std::unique_ptr<LogOutput>, std::string> LogOutput::open(std::string path) {
  std::unique_ptr<LogOutput> output(new LogOutput(std::move(path)));
  if (output->open_file()) return output;
  const std::error_code why(errno, std::generic_category());
  return std::unexpected(fmt::format("cannot write to {}: {}", output->path_, why.message()));
}

LogOutput::~LogOutput() {
  if (owned_) ::close(descriptor_);
}

bool LogOutput::open_file() {
  const bool is_new = ::access(path_.c_str(), F_OK) != 0;
  const int opened = ::open(
      path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0644);
  if (opened < 0) return false;
  // The readers of a rotated log must be able to read the next, although the umask has changed.
  if (struct stat old{}; owned_ && is_new && ::fstat(descriptor_, &old) == 0)
    ::fchmod(opened, old.st_mode & 0666);
  if (owned_) ::close(descriptor_);
  descriptor_ = opened;
  owned_ = true;
  return true;
}

// Reopens the path if the file was moved, because log rotation expects a new file under the old
// name.
void LogOutput::follow_path() {
  struct stat there{}, ours{};
  const bool same = ::stat(path_.c_str(), &there) == 0 && ::fstat(descriptor_, &ours) == 0 &&
                    there.st_ino == ours.st_ino && there.st_dev == ours.st_dev;
  if (!same) open_file();
}

// A pipe or terminal with a stalled reader would block the writing thread. Other processes may
// share the descriptor and expect it to block, so reopen it instead of changing its flags.
void LogOutput::open_without_waiting() {
  struct stat what{};
  if (::fstat(descriptor_, &what) != 0) return;
  socket_ = S_ISSOCK(what.st_mode);
  if (!S_ISFIFO(what.st_mode) && !S_ISCHR(what.st_mode)) return;
  const std::string name = fmt::format("/proc/self/fd/{}", descriptor_);
  const int opened = ::open(name.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
  if (opened < 0) return;
  descriptor_ = opened;
  owned_ = true;
}

bool LogOutput::write(std::string_view line) {
  if (!path_.empty()) follow_path();
  if (truncated_) truncated_ = !write_all("\n");
  last_written_ = !truncated_ && write_all(line);
  return last_written_;
}

bool LogOutput::write_all(std::string_view bytes) {
  const std::size_t whole = bytes.size();
  while (!bytes.empty()) {
    const ssize_t count =
        socket_ ? ::send(descriptor_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL)
                : ::write(descriptor_, bytes.data(), bytes.size());
    if (count > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(count));
    } else if (count == 0 || (errno != EINTR && !(errno == EAGAIN && wait_for_room()))) {
      truncated_ = truncated_ || bytes.size() < whole;
      return false;
    }
  }
  return true;
}

bool LogOutput::wait_for_room() {
  pollfd room{descriptor_, POLLOUT, 0};
  return last_written_ && ::poll(&room, 1, write_timeout_ms) > 0;
}

}  // namespace warren::runtime
