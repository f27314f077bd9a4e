// Crew: carries in rounds what the source's queues hold, several queues at a time. It has no
// consumer at the source between two visits of a queue, and yields to the source's own. Its calls
// block the one thread, and run its connections meanwhile.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/shovel/notes.h"
#include "broker/shovel/placing.h"
#include "broker/shovel/uri.h"

namespace warren::shovel {

struct Progress {
  std::uint64_t moved = 0;     // in this run
  std::uint64_t waiting = 0;   // as far as is known
  std::uint64_t detoured = 0;  // of those moved: they show another exchange
};

// What a round found in one vhost.
struct Findings {
  std::uint64_t found = 0, missed = 0;  // messages that queues had, and did not give
  std::uint64_t left = 0;               // queues that may hold more
  std::vector<std::string> failures;    // such a queue is not visited again
};

class Crew {
 public:
  struct Orders {
    Uri from, to;  // their vhosts do not count
    std::uint16_t window = 0;
    bool whole_ttl = false;
    // Called some times a second. False: stop, once what is under way has arrived.
    std::function<bool(const Progress&)> report;
  };

  // `notes` outlives this.
  Crew(Orders orders, Notes& notes);
  ~Crew();

  // Fails where a broker does not let the crew in.
  Outcome<> try_vhost(const std::string& vhost);
  // `queues`: of one vhost, at least one.
  Outcome<Findings> round(const std::vector<Queue>& queues, const Ways& ways);
  // The clients are turning over: it waits for room in a full queue, and leaves them the
  // connections that it can spare.
  void follow();
  void rest(std::chrono::milliseconds time);
  // Closes the connections, which would miss their heartbeats during other long work.
  void go_home();

  const Progress& progress() const;
  bool is_stopped() const;

 private:
  class Work;
  std::unique_ptr<Work> work_;
};

}  // namespace warren::shovel
