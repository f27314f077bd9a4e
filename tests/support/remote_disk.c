// A preloaded library that makes each read of an entry or a block take 0.7 ms longer, as on a
// network volume. The test controls it through the file FOLDER/remote_disk, which both map, so that
// it adds no system call but the sleep to the rate that is measured.
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct {
  atomic_int is_slow, reads, most_at_once, under_way;
}* shared;

__attribute__((constructor)) static void map_shared(void) {
  const int file = open(FOLDER "/remote_disk", O_RDWR);
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) _exit(1);
  close(file);
}

// The node requests an entry from the disk once, and then reads it in pieces between the headers of
// the log's blocks. Reads of less than a KiB are of a blob file's table, which stays cached.
static int needs_the_disk(size_t size, off_t offset) {
  static _Thread_local off_t previous_end = -1;
  if (size < 1024) return 0;
  const int continues = offset > previous_end && offset <= previous_end + 16;
  previous_end = offset + (off_t)size;
  return !continues;
}

ssize_t pread(int descriptor, void* data, size_t size, off_t offset) {
  if (shared != NULL && shared->is_slow && needs_the_disk(size, offset)) {
    ++shared->reads;
    const int at_once = ++shared->under_way;
    for (int most = shared->most_at_once; most < at_once;)
      atomic_compare_exchange_weak(&shared->most_at_once, &most, at_once);
    usleep(700);
    --shared->under_way;
  }
  return syscall(SYS_pread64, descriptor, data, size, offset);
}

ssize_t pread64(int descriptor, void* data, size_t size, off_t offset) {
  return pread(descriptor, data, size, offset);
}

// It syncs nothing, so that the store fills quickly.
int fdatasync(int descriptor) {
  return 0;
}
