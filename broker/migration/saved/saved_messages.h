// SavedMessages: the messages that were taken from the source and wait in files, because the
// destination had not confirmed them and the source could not take them back. Each vhost of each
// source has a directory. Its files are numbered in order, and each has messages of one queue:
//
//   version 1, vhost, queue, then for each message: exchange, key, properties, native slice, body
//
// All but the version are strings of base/codec.h. Calls block.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/migration/addressing.h"
#include "broker/migration/saved/folder.h"

namespace warren::migration {

class SavedMessages {
 public:
  // `source` is the source's cluster id. `folder` must outlive this.
  SavedMessages(const Folder& folder, std::string source)
      : folder_(folder), source_(std::move(source)) {}

  // Finds the files of earlier runs.
  Outcome<> load(const std::string& vhost);
  std::uint64_t count(const QueueName& queue) const;
  std::uint64_t count() const;
  // The names of those that have saved messages.
  std::vector<std::string> queues_in(const std::string& vhost) const;
  std::string path_of(const std::string& vhost) const;
  // Tells an emptied directory from one that is lost, for example with its container.
  bool has_sent_all(const std::string& vhost) const;

  // Adds a file. After an error nothing has changed.
  Outcome<> append(const QueueName& queue, const std::vector<Message>& messages);
  // These two use the queue's oldest file. REQUIRES: count(queue) > 0.
  Outcome<std::vector<Message>> read_oldest(const QueueName& queue) const;
  Outcome<> replace_oldest(const QueueName& queue, const std::vector<Message>& messages);

 private:
  struct File {
    std::string name;
    std::uint64_t messages = 0;
  };
  struct Contents {
    QueueName queue;
    std::vector<Message> messages;
  };

  std::string directory_of(const std::string& vhost) const;
  Outcome<Contents> read(const std::string& name) const;

  const Folder& folder_;
  const std::string source_;
  std::map<QueueName, std::deque<File>> files_;  // no entry is empty
  std::uint64_t last_number_ = 0;
};

// Copies what is saved of a message. The copy shares the body, and is flagged as redelivered.
Message saved_form(const Message& message);

}  // namespace warren::migration
