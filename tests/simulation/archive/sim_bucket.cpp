#include "tests/simulation/archive/sim_bucket.h"

#include <fmt/format.h>

#include <utility>

namespace warren::simulation {

namespace {

constexpr std::size_t most_deleted_at_once = 1000;

std::unexpected<Error> bucket_failure() {
  return fail(ReplyCode::internal_error, "the simulated bucket has failed");
}

}  // namespace

class SimBucket::Connection final : public bucket::Bucket,
                                    public std::enable_shared_from_this<Connection> {
 public:
  Connection(SimBucket& server, Sender sender) : server_(server), sender_(std::move(sender)) {}
  ~Connection() override {
    if (sender_.alive.expired()) return;
    for (const auto& [number, cancel] : open_)
      cancel();
  }

  // Records are few, and one that arrives late matters most.
  void put(std::string name, std::string bytes, bucket::Finished<void> done) override {
    const auto effect = [&server = server_, sender = sender_, name, bytes] {
      server.put(sender, name, bytes);
      return Result<void>();
    };
    request(done, "put", effect, name.contains("/records/"));
  }
  void get(std::string name, bucket::Finished<std::string> done) override {
    request(done, "get", [&server = server_, name] { return server.get(name); });
  }
  void list(std::string prefix, std::string after, bucket::Finished<bucket::Page> done) override {
    request(done, "list",
            [&server = server_, prefix, after] { return server.list(prefix, after); });
  }
  void remove(std::vector<std::string> names, bucket::Finished<void> done) override {
    request(done, "delete", [&server = server_, sender = sender_, names] {
      server.remove(sender, names);
      return Result<void>();
    });
  }

 private:
  template <typename Value, typename Effect>
  void request(const bucket::Finished<Value>& done, const char* verb, const Effect& effect,
               bool is_record = false) {
    World& world = server_.world_;
    const bool may_fail = is_record ? world.faulty : server_.is_unsteady();
    const bool fails = server_.is_away() || (may_fail && world.chance(is_record ? 80 : 30));
    if (fails && world.chance(100)) return done(bucket_failure());
    const std::uint64_t number = ++requests_;
    open_[number] = [done] { done(bucket_failure()); };
    const auto answer = [weak = weak_from_this(), number, done](Result<Value> result) {
      const auto self = weak.lock();
      if (!self || self->sender_.alive.expired()) return;
      self->open_.erase(number);
      done(std::move(result));
    };
    if (!fails)
      return world.after_us(latency_us(), [&world, answer, effect, back = latency_us()] {
        world.after_us(back, [answer, result = effect()] { answer(result); });
      });
    const std::uint64_t us = world.draw(1'000, server_.is_away() ? 1'500'000 : 300'000);
    world.after_us(us, [answer] { answer(bucket_failure()); });
    if (server_.is_away() || world.chance(400)) return;
    world.after_us(world.draw(0, world.chance(300) ? us : 3'000'000), [&world, verb, effect] {
      ++world.tally[fmt::format("failed {} takes effect", verb)];
      std::ignore = effect();
    });
  }

  std::uint64_t latency_us() {
    World& world = server_.world_;
    return world.draw(200, server_.is_unsteady() && world.chance(30) ? 600'000 : 12'000);
  }

  SimBucket& server_;
  const Sender sender_;
  std::map<std::uint64_t, std::function<void()>> open_;  // each function cancels its request
  std::uint64_t requests_ = 0;
};

std::shared_ptr<bucket::Bucket> SimBucket::connect(Sender sender) {
  return std::make_shared<Connection>(*this, std::move(sender));
}

void SimBucket::begin_outage(Milliseconds period) {
  world_.note(fmt::format("the bucket is away for {} ms", period.count()));
  ++world_.tally["bucket outage"];
  away_until_ = world_.now() + period;
}

void SimBucket::put_foreign(const std::string& name) {
  if (objects_.try_emplace(name, "not Warren's").second) foreign_.insert(name);
}

void SimBucket::put(const Sender& sender, const std::string& name, const std::string& bytes) {
  if (sender.alive.expired()) ++world_.tally["put takes effect after a crash"];
  const std::size_t hash = std::hash<std::string>()(bytes);
  if (foreign_.contains(name) || hashes_.try_emplace(name, hash).first->second != hash)
    return world_.violation(fmt::format("node {} changes the object {}", sender.node, name));
  if (!objects_.try_emplace(name, bytes).second) return;
  if (world_.trace)
    world_.note(fmt::format("node {} puts {} ({} bytes)", sender.node, name, bytes.size()));
  on_created(sender, name);
}

Result<std::string> SimBucket::get(const std::string& name) const {
  const auto found = objects_.find(name);
  if (found == objects_.end()) return fail(ReplyCode::not_found, name + " does not exist");
  return found->second;
}

// Pages are short, so that most listings need several.
bucket::Page SimBucket::list(const std::string& prefix, const std::string& after) {
  const std::size_t most = world_.draw(1, 60);
  auto next = after < prefix ? objects_.lower_bound(prefix) : objects_.upper_bound(after);
  const auto has_next = [&] { return next != objects_.end() && next->first.starts_with(prefix); };
  bucket::Page page;
  for (; has_next() && page.objects.size() < most; ++next)
    page.objects.push_back({next->first, next->second.size()});
  page.is_last = !has_next();
  return page;
}

void SimBucket::remove(const Sender& sender, std::vector<std::string> names) {
  if (names.size() > most_deleted_at_once)
    return world_.violation(fmt::format("node {} deletes too many objects at once", sender.node));
  std::erase_if(names, [this](const std::string& name) { return objects_.erase(name) == 0; });
  for (const std::string& name : names) {
    if (world_.trace) world_.note(fmt::format("node {} deletes {}", sender.node, name));
    if (foreign_.contains(name))
      world_.violation(fmt::format("node {} deletes the foreign object {}", sender.node, name));
  }
  if (!names.empty()) on_deleted(sender, names);
}

void SimBucket::Reader::put(std::string name, std::string, bucket::Finished<void> done) {
  server_.world_.violation("a restore writes the object " + name);
  done(bucket_failure());
}

void SimBucket::Reader::get(std::string name, bucket::Finished<std::string> done) {
  done(server_.get(name));
}

void SimBucket::Reader::list(std::string prefix, std::string after,
                             bucket::Finished<bucket::Page> done) {
  done(server_.list(prefix, after));
}

void SimBucket::Reader::remove(std::vector<std::string>, bucket::Finished<void> done) {
  server_.world_.violation("a restore deletes objects");
  done(bucket_failure());
}

}  // namespace warren::simulation
