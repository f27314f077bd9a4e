// StreamWatches: finds the waiting surveys that name a stream, so that a change costs nothing for
// the others. Owned by a ReplicaReads; pure.
#pragma once

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <utility>

#include "broker/queue_group/reads/log_survey.h"

namespace warren::queue_group {

class StreamWatches {
 public:
  // Watches the streams of one survey for as long as it exists. It must not outlive `watches`.
  class Watch {
   public:
    Watch(StreamWatches& watches, std::shared_ptr<const LogSurvey> survey);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    bool is_woken() const { return is_woken_; }

   private:
    friend class StreamWatches;

    StreamWatches& watches_;
    const std::shared_ptr<const LogSurvey> survey_;
    bool is_woken_ = false;
  };

  void wake(QueueId stream);
  // True if a watch has been woken since the last call.
  bool take_woken() { return std::exchange(has_woken_, false); }

 private:
  boost::unordered_flat_map<std::uint64_t, boost::container::small_vector<Watch*, 1>> by_stream_;
  bool has_woken_ = false;
};

}  // namespace warren::queue_group
