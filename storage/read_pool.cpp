#include "storage/read_pool.h"

#include <algorithm>
#include <future>
#include <utility>

#include "storage/check.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {

constexpr unsigned permanent_readers = 2;
constexpr std::chrono::seconds reader_linger{5};
// At 0.7 ms for each read, 16 threads read about 350 MB/s in entries of 16 KiB.
constexpr std::size_t min_default_readers = 16, max_default_readers = 32, readers_per_reactor = 4;

// A read that takes longer than this, plus the time to copy and check its bytes, has waited.
constexpr std::chrono::microseconds cached_read_time{100};
constexpr std::size_t cached_bytes_per_us = 1000;
// The disk counts as slow while more than one read in five waits. A thread that is preempted now
// and then does not reach that.
constexpr int slow_read_weight = 4, slow_disk_from = 12, max_slowness = 32;

}  // namespace

// Each thread that works on a request takes the next key, so the disk sees them nearly in order.
struct ReadPool::Request {
  Request(std::vector<LogKey> wanted, EntryData kind, JobQueue& helpers, ReadsDone then)
      : keys(std::move(wanted)), data(kind), queue(helpers), done(std::move(then)) {}

  const std::vector<LogKey> keys;
  const EntryData data;
  JobQueue& queue;
  ReadsDone done;
  std::vector<ReadEntry> entries = std::vector<ReadEntry>(keys.size());
  std::atomic<std::size_t> taken{0}, finished{0};
  std::atomic<bool> is_divided{false};
};

unsigned ReadPool::thread_limit(std::size_t setting, std::size_t reactors) {
  const std::size_t by_default =
      std::clamp(readers_per_reactor * reactors, min_default_readers, max_default_readers);
  // One job may wait for space on a full disk, while consumers must read to free some.
  return setting > 0 ? std::max(static_cast<unsigned>(setting), permanent_readers)
                     : static_cast<unsigned>(by_default);
}

ReadPool::ReadPool(Database& database, unsigned max_threads)
    : database_(database), max_threads_(max_threads) {
  const std::lock_guard lock(mutex_);
  while (threads_.size() < std::min(permanent_readers, max_threads))
    STORAGE_CHECK(add_thread(true), "cannot start a reader thread: raise the limit of processes");
}

ReadPool::~ReadPool() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  wake_.notify_all();
  for (Thread& thread : threads_)
    thread.join();
  retired_.join();
}

void ReadPool::submit(Job job) {
  enqueue(ordinary_, std::move(job));
}

void ReadPool::submit_background(Job job) {
  enqueue(background_, std::move(job));
}

void ReadPool::enqueue(JobQueue& queue, Job job) {
  {
    const std::lock_guard lock(mutex_);
    STORAGE_CHECK(!stop_, "a read came after the end");
    queue.waiting.push_back(std::move(job));
    if (queue.running >= limit_of(queue)) return;
  }
  wake_.notify_one();
}

void ReadPool::submit_reads(std::vector<LogKey> keys, EntryData data, ReadsDone done) {
  if (keys.empty()) return submit([done = std::move(done)](Database&) { done({}); });
  auto request = std::make_shared<Request>(std::move(keys), data, ordinary_, std::move(done));
  submit([this, request = std::move(request)](Database&) { work_on(request); });
}

std::vector<ReadEntry> ReadPool::read_in_background(std::span<const LogKey> keys) {
  if (keys.empty()) return {};
  const auto result = std::make_shared<std::promise<std::vector<ReadEntry>>>();
  auto future = result->get_future();
  work_on(std::make_shared<Request>(
      std::vector(keys.begin(), keys.end()), EntryData::copied, background_,
      [result](std::vector<ReadEntry> entries) { result->set_value(std::move(entries)); }));
  return future.get();
}

void ReadPool::work_on(const std::shared_ptr<Request>& request) {
  const std::size_t count = request->keys.size();
  for (std::size_t at = request->taken++; at < count; at = request->taken++) {
    if (is_disk_slow() && !request->is_divided.exchange(true)) divide(request, count - at - 1);
    request->entries[at] = read_timed(request->keys[at], request->data);
    if (++request->finished == count) std::exchange(request->done, {})(std::move(request->entries));
  }
}

// The additional jobs wait behind other requests, and do nothing if no key is left by then.
void ReadPool::divide(const std::shared_ptr<Request>& request, std::size_t unread) {
  const std::size_t jobs = std::min<std::size_t>(unread, limit_of(request->queue));
  {
    const std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < jobs; ++i)
      request->queue.waiting.emplace_back([this, request](Database&) { work_on(request); });
  }
  for (std::size_t i = 0; i < jobs; ++i)
    wake_.notify_one();
}

// Concurrent updates of `slowness_` may be lost, which an estimate can afford.
ReadEntry ReadPool::read_timed(const LogKey& key, EntryData data) {
  const auto began = std::chrono::steady_clock::now();
  ReadEntry read = read_record(database_, key, data);
  const auto took = std::chrono::steady_clock::now() - began;
  const std::size_t bytes = read.lent_data.size() + (read.entry ? read.entry->bytes().size() : 0);
  const bool waited =
      took > cached_read_time + std::chrono::microseconds(bytes / cached_bytes_per_us);
  const int before = slowness_.load(std::memory_order_relaxed);
  const int after = std::clamp(before + (waited ? slow_read_weight : -1), 0, max_slowness);
  if (after != before) slowness_.store(after, std::memory_order_relaxed);
  return read;
}

bool ReadPool::is_disk_slow() const {
  return slowness_.load(std::memory_order_relaxed) >= slow_disk_from;
}

unsigned ReadPool::limit_of(const JobQueue& queue) const {
  if (&queue == &background_) return std::max(max_threads_ / 2, 1u);
  return is_disk_slow() ? max_threads_ : permanent_readers;
}

std::chrono::steady_clock::duration ReadPool::read_age() const {
  return database_.read_watch().age();
}

bool ReadPool::add_thread(bool is_permanent) {
  Thread thread = Thread::start([this, is_permanent] { run(is_permanent); });
  if (!thread) return false;
  threads_.push_back(std::move(thread));
  return true;
}

ReadPool::JobQueue* ReadPool::next_queue() {
  for (JobQueue* queue : {&ordinary_, &background_})
    if (!queue->waiting.empty() && queue->running < limit_of(*queue)) return queue;
  return nullptr;
}

std::size_t ReadPool::idle_threads() const {
  return threads_.size() - ordinary_.running - background_.running;
}

void ReadPool::run(bool is_permanent) {
  std::unique_lock lock(mutex_);
  while (true) {
    if (JobQueue* queue = next_queue())
      run_next(*queue, lock);
    else if (stop_)
      return;
    else if (is_permanent)
      wake_.wait(lock);
    else if (const auto until = needed_until_; std::chrono::steady_clock::now() < until)
      wake_.wait_until(lock, until);
    else if (idle_threads() > 1)
      return retire(lock);
    else
      wake_.wait_for(lock, reader_linger);
  }
}

// The last idle thread starts another before it takes a job, so that reactors never start one.
void ReadPool::run_next(JobQueue& queue, std::unique_lock<std::mutex>& lock) {
  Job job = std::move(queue.waiting.front());
  queue.waiting.pop_front();
  ++queue.running;
  const unsigned useful = std::min(max_threads_, limit_of(ordinary_) + background_.running);
  const bool needs_thread = idle_threads() == 0 && threads_.size() < useful && !stop_;
  if (needs_thread || ordinary_.running + background_.running > permanent_readers)
    needed_until_ = std::chrono::steady_clock::now() + reader_linger;
  // Jobs may have waited for a limit that has risen since.
  const bool has_more = idle_threads() > 0 && next_queue() != nullptr;
  if (needs_thread) add_thread(false);  // if that fails, the others do its work
  lock.unlock();
  if (has_more) wake_.notify_one();
  job(database_);
  job = nullptr;
  lock.lock();
  --queue.running;
}

// A thread cannot join itself, so each joins the one that ended before it.
void ReadPool::retire(std::unique_lock<std::mutex>& lock) {
  const auto self = std::ranges::find_if(threads_, &Thread::is_current);
  Thread previous = std::exchange(retired_, std::move(*self));
  threads_.erase(self);
  lock.unlock();
  previous.join();
}

}  // namespace warren::storage
