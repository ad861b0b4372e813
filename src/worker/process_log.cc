#include "worker/process_log.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"

namespace rs {
namespace {
constexpr uint64_t kLinesEachSecond = 10;
constexpr size_t kLineBytes = 200;
}  // namespace

void ProcessLog::started(TaskId task, Epoch recovered) {
  tasks_[task].recovered = recovered;
  log_event(LogLevel::kInfo, recovered.value == 0 ? "task begins" : "task resumes",
            {{"task", name(task)}, {"behind_epoch", recovered.value}});
}

void ProcessLog::sent(const Message& message) {
  if (!log_enabled(LogLevel::kInfo)) return;
  Told& told = tasks_[message.from];
  if (std::holds_alternative<Compared>(message.body)) ++told.duplicates;
  const auto* end = std::get_if<End>(&message.body);
  if (end != nullptr && (end->replay || end->epoch <= told.recovered)) told.replayed.insert(end->epoch);
  const auto* data = std::get_if<Data>(&message.body);
  if (data == nullptr) return;
  if (data->chunk.epoch <= told.recovered) {
    told.replayed_tuples += data->chunk.tuples;
  } else {
    output(message.from, data->chunk, &told);
  }
}

void ProcessLog::output(TaskId task, const Chunk& chunk, Told* told) {
  told->tuples += chunk.tuples;
  if (chunk.kind >= PayloadKind::kEntries) return;  // sums of a stage, and no lines
  ByteReader keyed(*chunk.payload);
  std::string_view lines = *chunk.payload;
  while (told->shown < kLinesEachSecond) {
    if (chunk.kind == PayloadKind::kKeyed) {
      if (keyed.done()) return;
      keyed.string();
      lines = keyed.string();
    }
    if (lines.empty()) return;
    const size_t size = std::min(lines.find('\n'), lines.size());
    log_event(
        LogLevel::kInfo, "output",
        {{"task", name(task)}, {"epoch", chunk.epoch.value}, {"line", lines.substr(0, std::min(size, kLineBytes))}});
    ++told->shown;
    lines.remove_prefix(std::min(size + 1, lines.size()));
  }
}

void ProcessLog::tick() {
  for (auto& [task, told] : tasks_) {
    if (!told.replayed.empty() || told.replayed_tuples > 0) {
      log_event(LogLevel::kInfo, "replayed",
                {{"task", name(task)}, {"epochs", told.replayed.size()}, {"tuples", told.replayed_tuples}});
      told.replayed.clear();
      told.replayed_tuples = 0;
    }
    if (told.tuples > told.shown) {
      log_event(LogLevel::kInfo, "outputs of this second, of which a sample stands above",
                {{"task", name(task)}, {"tuples", told.tuples}, {"shown", told.shown}});
    }
    told.tuples = told.shown = 0;
    if (told.duplicates == told.duplicates_told) continue;
    log_event(LogLevel::kInfo, "duplicates rejected",
              {{"task", name(task)}, {"epochs", told.duplicates - told.duplicates_told}});
    told.duplicates_told = told.duplicates;
  }
}

void ProcessLog::ended(TaskId task, const TaskCounters& counters, bool finished) {
  tick();
  const uint64_t duplicates = tasks_[task].duplicates;
  log_event(LogLevel::kInfo, finished ? "task has finished" : "task ends",
            {{"task", name(task)},
             {"tuples_in", counters.tuples_in.get()},
             {"tuples_out", counters.tuples_out.get()},
             {"rejected_duplicates", duplicates == 0 ? "none" : std::to_string(duplicates) + " epochs"}});
}
}  // namespace rs
