// Leader: serves the clients. Messages from a client that wants confirms are replicated, and then
// delivered and confirmed by the thread that completes their quorum. Others are delivered at once.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tests/bench/floor/client.h"
#include "tests/bench/floor/queues.h"
#include "tests/bench/floor/replicator.h"
#include "tests/bench/floor/require.h"

namespace warren::bench {

class Leader {
 public:
  Leader(std::uint16_t port, const std::array<std::string, 2>& followers)
      : replicator_(followers, mutex_, [this](std::uint64_t position) { on_commit(position); }) {
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
    const int on = 1;  // accepted sockets inherit TCP_NODELAY
    require(
        ::setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
            ::setsockopt(listener_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
            ::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
            ::listen(listener_, SOMAXCONN) == 0,
        "listen for clients");
    watch(listener_, EPOLL_CTL_ADD);
  }

  [[noreturn]] void run() {
    for (std::array<epoll_event, 64> events{};;) {
      const int count = ::epoll_wait(epoll_, events.data(), events.size(), -1);
      std::unique_lock lock(mutex_);
      for (const epoll_event& event : std::span(events).first(std::max(count, 0))) {
        if (event.data.fd == listener_)
          accept();
        else
          receive(clients_.at(event.data.fd));
      }
      flush_clients();
      replicator_.flush(std::move(lock));
    }
  }

 private:
  // A publisher is not read while it has more than this in flight. The second limit applies beside
  // other publishers, which would wait behind its messages.
  static constexpr std::size_t max_bytes_alone = 4u << 20, max_bytes_shared = 512u << 10;

  struct Message {
    amqp::BasicPublish publish;
    std::string_view content;
  };
  // The messages of one read.
  struct Batch {
    std::shared_ptr<Client> publisher;
    Bytes bytes;
    std::vector<Message> messages;
    std::uint64_t position = 0;
  };

  void watch(int socket, int operation) const {
    epoll_event event{EPOLLIN, {.fd = socket}};
    require(::epoll_ctl(epoll_, operation, socket, &event) == 0, "watch a socket");
  }

  void accept() {
    const int socket = ::accept(listener_, nullptr, nullptr);
    require(socket >= 0, "accept a client");
    clients_[socket] = std::make_shared<Client>(socket);
    watch(socket, EPOLL_CTL_ADD);
  }

  void receive(const std::shared_ptr<Client>& client) {
    if (client->is_paused) return;  // since epoll_wait returned
    if (!client->receive()) {
      watch(client->socket(), EPOLL_CTL_DEL);
      clients_.erase(client->socket());
      return;
    }
    Batch batch = handle_commands(client);
    if (batch.messages.empty()) return;
    if (!client->wants_confirms) return deliver(batch);
    batch.position = replicator_.append(batch.bytes);
    client->uncommitted_bytes += batch.bytes.size();
    uncommitted_.push_back(std::move(batch));
    pause_or_resume(*client);
  }

  // Returns the published messages.
  Batch handle_commands(const std::shared_ptr<Client>& client) {
    const Bytes received = client->unread();
    std::string_view unread = received.view();
    Batch batch{client};
    if (!client->is_greeted) {
      if (!unread.starts_with(amqp::protocol_header)) return batch;
      unread.remove_prefix(amqp::protocol_header.size());
      amqp::encode(amqp::ConnectionStart{}, Queues::control, client->output);
      client->is_greeted = true;
    }
    while (const auto command = next_command(unread)) {
      if (const auto* publish = std::get_if<amqp::BasicPublish>(&command->method))
        batch.messages.push_back({*publish, command->content});
      else
        queues_.handle(client, command->method);
    }
    batch.bytes = received.slice(0, received.size() - unread.size());
    client->consume(batch.bytes.size());
    return batch;
  }

  void on_commit(std::uint64_t position) {
    for (; !uncommitted_.empty() && uncommitted_.front().position <= position;
         uncommitted_.pop_front()) {
      const Batch& batch = uncommitted_.front();
      Client& publisher = *batch.publisher;
      deliver(batch);
      publisher.publish_tag += batch.messages.size();
      amqp::encode(amqp::BasicAck{publisher.publish_tag, true}, Queues::data, publisher.output);
      publisher.uncommitted_bytes -= batch.bytes.size();
      pause_or_resume(publisher);
    }
    flush_clients();
  }

  void deliver(const Batch& batch) {
    for (const Message& message : batch.messages)
      queues_.deliver(message.publish, Bytes(batch.bytes.owner(), message.content));
  }

  void pause_or_resume(Client& publisher) {
    const auto is_other_publisher = [&](const auto& entry) {
      return entry.second->wants_confirms && entry.second.get() != &publisher;
    };
    const bool pauses = publisher.uncommitted_bytes > max_bytes_shared &&
                        (publisher.uncommitted_bytes > max_bytes_alone ||
                         std::ranges::any_of(clients_, is_other_publisher));
    if (!clients_.contains(publisher.socket())) return;
    if (std::exchange(publisher.is_paused, pauses) != pauses)
      watch(publisher.socket(), pauses ? EPOLL_CTL_DEL : EPOLL_CTL_ADD);
  }

  void flush_clients() {
    for (const auto& [socket, client] : clients_)
      client->flush();
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM, 0), epoll_ = ::epoll_create1(0);
  std::mutex mutex_;
  std::map<int, std::shared_ptr<Client>> clients_;
  Queues queues_;
  std::deque<Batch> uncommitted_;
  Replicator replicator_;  // last, because its threads use the other members
};

}  // namespace warren::bench
