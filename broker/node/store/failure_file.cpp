#include "broker/node/store/failure_file.h"

#include <fcntl.h>
#include <link.h>
#include <unistd.h>

#include <cerrno>
#include <functional>
#include <span>
#include <string_view>
#include <system_error>
#include <type_traits>

#include "broker/runtime/crash_report.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

static_assert(std::is_trivially_copyable_v<raft_group::Failure>);

thread_local const raft_group::Failure* possible_failure = nullptr;
thread_local int failure_descriptor = -1;

off_t record_offset(GroupId group) {
  return static_cast<off_t>(sizeof(std::uint64_t) + (group.value * sizeof(raft_group::Failure)));
}

// Safe in a signal handler.
void write_failure(int descriptor, const raft_group::Failure& failure) {
  if (pwrite(descriptor, &failure, sizeof failure, record_offset(failure.group)) > 0)
    fdatasync(descriptor);
}

// The program's notes include the linker's hash of its contents.
std::uint64_t build_id() {
  std::string notes;
  dl_iterate_phdr(
      [](dl_phdr_info* program, std::size_t, void* into) {
        for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
          if (segment.p_type != PT_NOTE) continue;
          // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as integers
          const auto* bytes = reinterpret_cast<const char*>(program->dlpi_addr + segment.p_vaddr);
          static_cast<std::string*>(into)->append(bytes, segment.p_memsz);
        }
        return 1;  // the libraries would follow
      },
      &notes);
  return std::hash<std::string>()(notes);
}

}  // namespace

FailureFile::FailureFile(const std::string& path, std::uint64_t store_id)
    : descriptor_(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
  runtime::on_crash_by_bug([] {
    if (possible_failure != nullptr) write_failure(failure_descriptor, *possible_failure);
  });
  const std::uint64_t owner = build_id() ^ store_id;
  std::uint64_t found = 0;
  if (descriptor_ >= 0 && pread(descriptor_, &found, sizeof found, 0) > 0 && found == owner) return;
  if (descriptor_ < 0 || ftruncate(descriptor_, 0) != 0 ||
      pwrite(descriptor_, &owner, sizeof owner, 0) < 0)
    runtime::log_warning("cannot write {}: {}. A replica that keeps crashing is not suspended",
                         path, std::generic_category().message(errno));
}

// An orderly restart is how an operator lets the replicas try to lead again.
FailureFile::~FailureFile() {
  if (descriptor_ < 0) return;
  raft_group::Failure failure;
  for (GroupId group;
       pread(descriptor_, &failure, sizeof failure, record_offset(group)) == sizeof failure;
       ++group.value)
    if (failure.step.is_leading) write_failure(descriptor_, {group});
  close(descriptor_);
}

std::optional<raft_group::Failure> FailureFile::find(GroupId group) const {
  raft_group::Failure failure;
  if (pread(descriptor_, &failure, sizeof failure, record_offset(group)) != sizeof failure ||
      failure.group != group || failure.crashes == 0)
    return std::nullopt;
  return failure;
}

void FailureFile::erase(GroupId group) {
  write_failure(descriptor_, {group});
}

void FailureFile::on_crash(const raft_group::Failure* failure) {
  failure_descriptor = descriptor_;
  possible_failure = failure;
}

}  // namespace warren
