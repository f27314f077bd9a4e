// Notes: what a move must know when it goes on after a stop. They are global parameters of the
// destination, so the next run may start on any machine. Queues need none: what has moved has left.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/shovel/api.h"
#include "broker/shovel/placing.h"

namespace warren::shovel {

// How far a stream is copied.
struct Bookmark {
  std::uint64_t next = 0;  // the source's offset: all before it is confirmed
  std::uint64_t sent = 0;  // what is before this may have been published
  // The copy's first so many messages are the source's own, which the way back leaves out.
  std::uint64_t shared = 0;
  bool is_new = false;  // the move has made the copy
};

class Notes {
 public:
  // Those about the cluster `source` among the exported `definitions`. `api` outlives this.
  Notes(const Api& api, std::string source, const json::value& definitions);

  // The vhosts whose clients were told to turn over.
  const std::set<std::string>& turned() const { return turned_; }
  bool is_turned(const std::string& vhost) const { return turned_.contains(vhost); }
  Outcome<> set_turned(const std::string& vhost, bool turned);
  // A vhost that was deleted since its turn, as after a rehearsal, moves anew.
  Outcome<> forget_deleted();

  std::optional<Bookmark> bookmark(const Queue& stream) const;
  Outcome<> set(const Queue& stream, const Bookmark& bookmark);

 private:
  std::string name_of(const Queue& stream) const;
  Outcome<> put(const std::string& name, const json::value& value);

  const Api& api_;
  const std::string source_;
  std::map<std::string, json::value> values_;
  std::set<std::string> turned_, deleted_;
};

}  // namespace warren::shovel
