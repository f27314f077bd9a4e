// A listener on a Unix socket over a FakeDoor. A client of such a socket can make the broker's
// writes fail while its reads still succeed.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/net/listener.h"
#include "broker/protocols/common/connection_settings.h"
#include "broker/service/client_description.h"
#include "broker/service/client_registry.h"
#include "tests/support/fake_door.h"
#include "tests/support/guests.h"
#include "tests/support/sockets.h"

namespace warren::protocols {

class ListenerTest : public testing::Test {
 protected:
  // No deadline passes by itself.
  ListenerTest() {
    settings_.tick = Milliseconds{10};
    settings_.disconnect_grace = std::chrono::hours(1);
    settings_.close_timeout = std::chrono::hours(3);
    settings_.handshake_timeout = std::chrono::hours(5);
    contexts_ = service::ReactorContexts({{reactor_, door_, door_}}, settings_, guests_);
  }
  ~ListenerTest() override {
    peer_.reset();
    if (listener_ != nullptr) {
      std::promise<void> drained;
      listener_->drain([&] { drained.set_value(); });
      drained.get_future().wait();
      listener_.reset();
    }
    reactor_.stop();
    std::filesystem::remove(path_);
  }

  void connect_to(const net::ConnectionFactory& factory) {
    listener_ = net::Listener::open(
                    {&reactor_}, {.endpoints = {{path_, 0}}, .shutdown_grace = Milliseconds{100}},
                    std::make_shared<net::ConnectionLimiter>(10), factory)
                    .value();
    peer_.emplace(tests::PeerSocket::to_path(path_));
    ASSERT_TRUE(tests::eventually([&] { return row().has_value(); }));
  }

  // The listing of the only connection; unset once it is closed.
  std::optional<inspect::Connection> row() {
    std::promise<std::vector<service::ClientDescription>> listed;
    service::ClientRegistry(*contexts_).list({}, [&](auto all) {
      listed.set_value(std::move(all));
    });
    const std::vector<service::ClientDescription> all = listed.get_future().get();
    if (all.empty()) return std::nullopt;
    return all.front().row;
  }
  bool closes() {
    return tests::eventually([&] { return !row(); });
  }

  // Returns when the broker has failed to write its answer to `request`.
  void fail_answer_to(std::string_view request) {
    ASSERT_TRUE(tests::eventually([&] {
      const auto now = row();
      return now && now->state == "running" && now->unsent_octets == 0;
    }));
    const auto writes = row()->more.writes;
    peer_->stop_receiving();
    peer_->send(request);
    ASSERT_TRUE(tests::eventually([&] {
      const auto now = row();
      return !now || now->more.writes > writes;
    }));
  }

  const std::string path_ = testing::TempDir() + "warren-" + std::to_string(::getpid()) + ".sock";
  ConnectionSettings settings_;
  tests::Guests guests_;
  runtime::Reactor reactor_{"test"};
  tests::FakeDoor door_{reactor_};
  std::optional<service::ReactorContexts> contexts_;
  std::shared_ptr<net::Listener> listener_;
  std::optional<tests::PeerSocket> peer_;
};

}  // namespace warren::protocols
