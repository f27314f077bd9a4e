// Prints how many large records a second the store writes and syncs in the temporary directory.
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>

#include "tests/unit/storage/fixture.h"

int main() {
  using namespace warren;
  using namespace warren::storage;
  const TempDir dir;
  TestStore store(dir.path());
  store.log->create(group_one, self_member);
  const auto payload = std::make_shared<const std::string>(256 << 10, 'x');
  const auto begin = std::chrono::steady_clock::now();
  constexpr int count = 400;
  for (int i = 1; i <= count; ++i) {
    raft::Entry entry{raft::Term(1), raft::Index(i), raft::EntryKind::command, payload};
    store.write({{group_one, std::nullopt, {entry}}});
    store.mailbox.pump_until([&] { return store.written + 4 >= store.number; });
  }
  store.wait_written();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  std::printf("256 KiB records, synced, 4 in flight: %.0f/s\n", count / took.count());
}
