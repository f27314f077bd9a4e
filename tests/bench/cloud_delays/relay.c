// A TCP relay on loopback that delays all data by LINK_DELAY_NS in each direction. It forwards port
// P + RELAY_OFFSET to P. It prints a line when it listens, and exits when its standard input is
// closed. cloud.py defines the macros.
#define _GNU_SOURCE
#include <err.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

// Reading pauses while this much is in transit in one direction.
enum { max_chunks = 64, chunk_bytes = 65536 };

struct Chunk {
  int64_t due_ns;
  ssize_t size;  // 0 or less: the end of the stream
  char bytes[chunk_bytes];
};

struct Direction {
  int from, to;
  struct Chunk ring[max_chunks];
};

static const int enabled = 1;

static int64_t now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000LL + now.tv_nsec;
}

static void forward_until_closed(struct Direction* direction) {
  for (uint64_t received = 0, sent = 0;;) {
    const struct Chunk* oldest = sent < received ? &direction->ring[sent % max_chunks] : NULL;
    const struct timespec wait = {0, oldest ? oldest->due_ns - now_ns() : 0};
    if (oldest && wait.tv_nsec <= 0) {
      if (oldest->size <= 0) return;
      if (send(direction->to, oldest->bytes, oldest->size, MSG_NOSIGNAL) != oldest->size) return;
      ++sent;
      continue;
    }
    struct pollfd input = {received - sent < max_chunks ? direction->from : -1, POLLIN, 0};
    if (ppoll(&input, 1, oldest ? &wait : NULL, NULL) <= 0) continue;
    struct Chunk* chunk = &direction->ring[received++ % max_chunks];
    chunk->due_ns = now_ns() + LINK_DELAY_NS;
    chunk->size = read(direction->from, chunk->bytes, chunk_bytes);
  }
}

static void* run_direction(void* argument) {
  struct Direction* direction = argument;
  forward_until_closed(direction);
  shutdown(direction->to, SHUT_RDWR);  // also ends the opposite direction
  close(direction->from);
  close(direction->to);
  free(direction);
  return NULL;
}

static void start_direction(int from, int to) {
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  struct Direction* direction = malloc(sizeof *direction);
  if (!direction) err(1, "malloc");
  direction->from = dup(from);
  direction->to = dup(to);
  if (direction->from < 0 || direction->to < 0) err(1, "dup");
  pthread_t thread;
  if (pthread_create(&thread, NULL, run_direction, direction) != 0)
    errx(1, "cannot start a thread");
  pthread_detach(thread);
}

static struct sockaddr_in loopback(int port) {
  return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
}

static int listen_on(int port) {
  const struct sockaddr_in address = loopback(port);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  if (bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0)
    err(1, "cannot listen on port %d", port);
  return listener;
}

static void accept_and_forward(int listener, int port) {
  const int client = accept(listener, NULL, NULL);
  if (client < 0) return;
  const struct sockaddr_in address = loopback(port);
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(server, (const struct sockaddr*)&address, sizeof address) == 0) {
    start_direction(client, server);
    start_direction(server, client);
  }
  close(client);
  close(server);
}

int main(void) {
  prctl(PR_SET_TIMERSLACK, 1UL);  // the default adds up to 50 microseconds to each delay
  struct pollfd inputs[PORTS + 1] = {[PORTS] = {STDIN_FILENO, POLLIN, 0}};
  for (int i = 0; i < PORTS; ++i)
    inputs[i] = (struct pollfd){listen_on(FIRST_PORT + RELAY_OFFSET + i), POLLIN, 0};
  puts("listening");
  fflush(stdout);
  while (poll(inputs, PORTS + 1, -1) > 0 && !inputs[PORTS].revents) {
    for (int i = 0; i < PORTS; ++i)
      if (inputs[i].revents) accept_and_forward(inputs[i].fd, FIRST_PORT + i);
  }
}
