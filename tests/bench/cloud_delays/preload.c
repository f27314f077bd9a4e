// A library that cloud.py preloads into the nodes. It makes each sync take longer, and redirects
// connections between nodes to the relay. cloud.py defines the macros.
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int slow_sync(long call, int descriptor) {
  struct timespec left = {0, SYNC_DELAY_NS};
  while (nanosleep(&left, &left) != 0 && errno == EINTR) {
  }
  return syscall(call, descriptor);
}

int fsync(int descriptor) {
  return slow_sync(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
  return slow_sync(SYS_fdatasync, descriptor);
}

int connect(int descriptor, const struct sockaddr* address, socklen_t size) {
  struct sockaddr_in6 copy = {0};  // an IPv4 address has its port at the same offset
  if (size > sizeof copy || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
    return syscall(SYS_connect, descriptor, address, size);
  memcpy(&copy, address, size);
  const int port = ntohs(copy.sin6_port);
  if (port >= FIRST_PORT && port < FIRST_PORT + PORTS) copy.sin6_port = htons(port + RELAY_OFFSET);
  return syscall(SYS_connect, descriptor, &copy, size);
}
