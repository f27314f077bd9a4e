// JobScheduler: hands the uploads that Progress asks for to the groups' leaders. A node has at most
// one job for the log and one other job, and so has a group. Owned by the Coordinator, on the
// catalog's reactor.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/archive/archiver.h"
#include "broker/archive/setting.h"
#include "broker/archive/writer/cut_taker.h"
#include "broker/archive/writer/problems.h"
#include "broker/archive/writer/progress.h"

namespace warren::archive {

class JobScheduler {
 public:
  struct Parts {
    const Surroundings& around;
    const Setting& setting;
    const std::string& timeline;
    Progress& progress;
    Problems& problems;
    Number& last_number;
    std::function<void()> on_finished;  // a job has ended
  };

  explicit JobScheduler(Parts parts);

  void set_leaders(Leaders leaders);  // those of the newest cut
  void start_jobs();
  // A node whose job has failed gets no other of that kind until this is called.
  void allow_retries() { failed_.clear(); }
  // No job for the log that is still to be reported has a lower number.
  Number open_number() const;

 private:
  struct Slot {
    NodeId node;
    bool is_log = false;
    auto operator<=>(const Slot&) const = default;
  };

  std::vector<std::uint32_t> led_groups(NodeId node) const;
  std::optional<proto::UploadRequest> next_job(Slot slot);
  void ask(Slot slot);
  void on_reply(Slot slot, Number number, const std::optional<proto::UploadReply>& reply);
  void note(Slot slot, const Result<void>& result);

  const Parts with_;
  Leaders leaders_;
  std::map<Slot, proto::UploadRequest> jobs_;
  std::set<Slot> failed_, troubled_;
  std::map<NodeId, std::uint32_t> last_copied_;
  Inbox inbox_;
};

}  // namespace warren::archive
