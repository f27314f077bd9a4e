#include "broker/runtime/log.h"

#include <pthread.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "broker/base/printable.h"
#include "broker/runtime/log_output.h"
#include "broker/runtime/log_tap.h"

namespace warren::runtime {

namespace {

constexpr const char* line_pattern = "%Y-%m-%d %H:%M:%S.%f%z [%l] %v";

// Says in the log itself how much of it is missing.
class OutputSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit OutputSink(std::unique_ptr<LogOutput> output) : output_(std::move(output)) {}
  static std::shared_ptr<OutputSink> of_console() {
    return std::make_shared<OutputSink>(std::make_unique<LogOutput>(STDERR_FILENO));
  }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    if (lost_ > 0) {
      const std::string text = fmt::format(
          "<log> {} lines are missing here, because the log output did not accept them", lost_);
      if (write({message.time, {}, message.logger_name, spdlog::level::warn, text})) lost_ = 0;
    }
    if (!write(message)) ++lost_;
  }
  void flush_() override {}
  bool write(const spdlog::details::log_msg& message) {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    return output_->write({line.data(), line.size()});
  }

  const std::unique_ptr<LogOutput> output_;
  std::uint64_t lost_ = 0;
};

spdlog::level::level_enum spdlog_level(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return spdlog::level::debug;
    case LogLevel::info:
      return spdlog::level::info;
    case LogLevel::warning:
      return spdlog::level::warn;
    case LogLevel::error:
      return spdlog::level::err;
    case LogLevel::critical:
      return spdlog::level::critical;
    case LogLevel::none:
      return spdlog::level::off;
  }
  return spdlog::level::info;
}

spdlog::sink_ptr with_level(spdlog::sink_ptr sink, LogLevel level) {
  sink->set_level(spdlog_level(level));
  return sink;
}

// Each sink has its least level; the logger asks only what some sink takes.
std::shared_ptr<spdlog::logger> make_logger(const std::vector<spdlog::sink_ptr>& sinks) {
  auto logger = std::make_shared<spdlog::logger>("warren", sinks.begin(), sinks.end());
  logger->set_pattern(line_pattern, spdlog::pattern_time_type::local);
  auto least = spdlog::level::off;
  for (const auto& sink : sinks)
    least = std::min(least, sink->level());
  logger->set_level(least);
  logger->flush_on(spdlog::level::info);
  return logger;
}

std::shared_ptr<spdlog::logger>& logger() {
  static auto current = make_logger({with_level(OutputSink::of_console(), LogLevel::info)});
  return current;
}

std::string thread_name() {
  char name[16] = {};
  pthread_getname_np(pthread_self(), name, sizeof name);
  return name;
}

// Every record passes here, so no caller needs to escape what a client supplied.
std::string record_of(std::string_view text) {
  return fmt::format("<{}> {}", thread_name(), printable(text));
}

struct Tap {
  std::atomic<LogLevel> least{LogLevel::none};
  std::mutex mutex;
  LogTap receive;
  spdlog::pattern_formatter formatter{line_pattern};
};

Tap& current_tap() {
  static Tap tap;
  return tap;
}

void write_to_tap(LogLevel level, const std::string& record) {
  Tap& tap = current_tap();
  const std::lock_guard lock(tap.mutex);
  if (!tap.receive) return;
  spdlog::memory_buf_t line;
  tap.formatter.format({"warren", spdlog_level(level), record}, line);
  const auto name = spdlog::level::to_string_view(spdlog_level(level));
  tap.receive({name.data(), name.size()}, {line.data(), line.size()});
}

}  // namespace

std::optional<LogLevel> log_level_named(std::string_view name) {
  static constexpr std::array<std::string_view, 6> names{"debug", "info",     "warning",
                                                         "error", "critical", "none"};
  const auto found = std::ranges::find(names, name);
  if (found == names.end()) return std::nullopt;
  return static_cast<LogLevel>(found - names.begin());
}

std::string log_set_up(const LogSettings& settings) {
  std::vector<spdlog::sink_ptr> sinks;
  if (settings.console)
    sinks.push_back(with_level(OutputSink::of_console(), settings.console_level));
  if (!settings.file.empty()) {
    const auto folder = std::filesystem::path(settings.file).parent_path();
    std::error_code error;
    if (!folder.empty()) std::filesystem::create_directories(folder, error);
    auto output = LogOutput::open(settings.file);
    if (!output) return output.error();
    sinks.push_back(
        with_level(std::make_shared<OutputSink>(*std::move(output)), settings.file_level));
  }
  logger() = make_logger(sinks);
  return {};
}

void log_set_level(LogLevel level) {
  for (const spdlog::sink_ptr& sink : logger()->sinks())
    sink->set_level(spdlog_level(level));
  logger()->set_level(spdlog_level(level));
}

void log_flush() {
  logger()->flush();
}

bool log_enabled(LogLevel level) {
  return logger()->should_log(spdlog_level(level)) || level >= current_tap().least;
}

void log_write(LogLevel level, std::string_view text) {
  const std::string record = record_of(text);
  logger()->log(spdlog_level(level), "{}", record);
  if (level >= current_tap().least) write_to_tap(level, record);
}

void log_write_untapped(LogLevel level, std::string_view text) {
  logger()->log(spdlog_level(level), "{}", record_of(text));
}

void log_set_tap(LogLevel least, LogTap tap) {
  Tap& current = current_tap();
  const std::lock_guard lock(current.mutex);
  current.receive = std::move(tap);
  current.least = least;
}

}  // namespace warren::runtime
