// An ArchiveControl that records its orders, and answers with the values that a test has set.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/http/backup/archive_control.h"

namespace warren::http {

struct FakeArchive final : ArchiveControl {
  Result<archive::Status> status() const override { return present; }
  void start_archive(archive::StartOrder order, Done<void> done) override {
    orders.push_back(std::move(order));
    done(outcome);
  }
  void stop_archive(Done<void> done) override { done(outcome); }
  Result<Verification> start_verification(std::string url,
                                          std::optional<std::uint64_t> until_ms) override {
    if (!outcome) return std::unexpected(outcome.error());
    verified.emplace_back(url, until_ms);
    return Verification{.id = 7, .url = std::move(url)};
  }
  std::optional<Verification> latest_verification() const override {
    if (polls.empty()) return std::nullopt;
    Verification next = std::move(polls.front());
    polls.pop_front();
    return next;
  }
  bool cancel_verification() override { return outcome.has_value(); }

  Result<archive::Status> present;
  Result<void> outcome;  // of every change
  mutable std::deque<Verification> polls;
  std::vector<archive::StartOrder> orders;
  std::vector<std::pair<std::string, std::optional<std::uint64_t>>> verified;
};

}  // namespace warren::http
