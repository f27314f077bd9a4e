#include "broker/migration/saved/saved_messages.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <charconv>
#include <random>
#include <utility>

#include "broker/base/codec.h"

namespace warren::migration {

namespace {

constexpr std::uint8_t saved_file_version = 1;
constexpr std::string_view saved_file_suffix = ".messages";

// A migration never spools a body, so each is in memory.
std::string encode_saved_file(const QueueName& queue, const std::vector<Message>& messages) {
  if (messages.empty()) return {};
  ByteWriter out;
  out.u8(saved_file_version);
  out.string(queue.first);
  out.string(queue.second);
  for (const Message& message : messages) {
    out.string(message.exchange);
    out.string(message.routing_key);
    out.string(message.properties);
    out.string(message.native);
    out.string(message.body.memory());
  }
  return out.take();
}

}  // namespace

Message saved_form(const Message& message) {
  return {.redelivered = true,
          .exchange = message.exchange,
          .routing_key = message.routing_key,
          .properties = message.properties,
          .body = message.body,
          .native = message.native};
}

std::string SavedMessages::directory_of(const std::string& vhost) const {
  constexpr std::uint64_t ecma_polynomial = 0x42F0E1EBA9EA3693;
  const std::string name = source_ + '\0' + vhost;
  boost::crc_optimal<64, ecma_polynomial> crc;
  crc.process_bytes(name.data(), name.size());
  return fmt::format("{:016x}", crc.checksum());
}

Outcome<SavedMessages::Contents> SavedMessages::read(const std::string& name) const {
  const Outcome<std::string> bytes = folder_.read(name);
  if (!bytes) return fault("saved messages cannot be read: {}", bytes.error());
  ByteReader in(*bytes);
  const bool is_known = in.u8() == saved_file_version;
  Contents contents;
  contents.queue.first = in.string();
  contents.queue.second = in.string();
  while (is_known && !in.at_end()) {
    Message& message = contents.messages.emplace_back();
    message.redelivered = true;
    message.exchange = in.string();
    message.routing_key = in.string();
    message.properties = in.string();
    message.native = in.string();
    message.body = Bytes::copy_of(in.string());
  }
  if (in.ok() && !contents.messages.empty()) return contents;
  return fault("{}/{} has an unknown format: use the version of warrenctl that has saved it",
               folder_.path, name);
}

Outcome<> SavedMessages::load(const std::string& vhost) {
  const std::string directory = directory_of(vhost);
  const auto names = folder_.list(directory);
  if (!names) return fault("saved messages cannot be read: {}", names.error());
  for (const std::string& name : *names) {
    if (!name.ends_with(saved_file_suffix)) continue;
    const std::string path = fmt::format("{}/{}", directory, name);
    const Outcome<Contents> contents = read(path);
    if (!contents) return without_value(contents);
    files_[contents->queue].push_back({path, contents->messages.size()});
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    last_number_ = std::max(last_number_, number);
  }
  return {};
}

std::uint64_t SavedMessages::count(const QueueName& queue) const {
  std::uint64_t sum = 0;
  if (const auto found = files_.find(queue); found != files_.end())
    for (const File& file : found->second)
      sum += file.messages;
  return sum;
}

std::uint64_t SavedMessages::count() const {
  std::uint64_t sum = 0;
  for (const auto& [queue, files] : files_)
    sum += count(queue);
  return sum;
}

std::vector<std::string> SavedMessages::queues_in(const std::string& vhost) const {
  std::vector<std::string> names;
  for (const auto& [queue, files] : files_)
    if (queue.first == vhost) names.push_back(queue.second);
  return names;
}

std::string SavedMessages::path_of(const std::string& vhost) const {
  return fmt::format("{}/{}", folder_.path, directory_of(vhost));
}

bool SavedMessages::has_sent_all(const std::string& vhost) const {
  const auto directories = folder_.list("");
  return directories && std::ranges::count(*directories, directory_of(vhost)) > 0 &&
         queues_in(vhost).empty();
}

Outcome<> SavedMessages::append(const QueueName& queue, const std::vector<Message>& messages) {
  // Another run may use the same number.
  const std::string name = fmt::format("{}/{:012}-{:08x}{}", directory_of(queue.first),
                                       last_number_ + 1, std::random_device()(), saved_file_suffix);
  if (auto written = folder_.write(name, encode_saved_file(queue, messages)); !written)
    return written;
  ++last_number_;
  files_[queue].push_back({name, messages.size()});
  return {};
}

Outcome<std::vector<Message>> SavedMessages::read_oldest(const QueueName& queue) const {
  Outcome<Contents> contents = read(files_.at(queue).front().name);
  if (!contents) return std::unexpected(contents.error());
  return std::move(contents->messages);
}

Outcome<> SavedMessages::replace_oldest(const QueueName& queue,
                                        const std::vector<Message>& messages) {
  std::deque<File>& files = files_.at(queue);
  if (messages.size() == files.front().messages) return {};
  if (auto written = folder_.write(files.front().name, encode_saved_file(queue, messages));
      !written)
    return written;
  files.front().messages = messages.size();
  if (messages.empty()) files.pop_front();
  if (files.empty()) files_.erase(queue);
  return {};
}

}  // namespace warren::migration
