// A preloaded library that makes sync times independent of the machine's disk. A sync does nothing,
// and takes as many milliseconds as the target of the symbolic link FOLDER/<pid> says.
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int delay_ms(void) {
  char path[4096], target[32] = "";
  snprintf(path, sizeof path, "%s/%d", FOLDER, getpid());
  return readlink(path, target, sizeof target - 1) > 0 ? atoi(target) : 0;
}

int fsync(int descriptor) {
  for (int waited_ms = 0; waited_ms < delay_ms(); waited_ms += 10)
    usleep(10000);
  return 0;
}

int fdatasync(int descriptor) {
  return fsync(descriptor);
}
