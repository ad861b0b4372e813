// For tests: a job that follows a log on a simulated disk.
#pragma once
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/tail/tail.h"
#include "io/sim/world.h"

namespace rs {
// Performs the next of its actions before each call, starting at a given call.
class BusyDirectory : public io::Directory {
 public:
  explicit BusyDirectory(io::Directory* folder) : folder_(*folder) {}
  void start(int from, std::vector<std::function<void()>> acts) { from_ = from, acts_ = std::move(acts); }
  size_t left() const { return acts_.size() - done_; }
  Status open_error;

 private:
  io::Directory& now() {
    if (from_-- <= 0 && left() > 0) acts_[done_++]();
    return folder_;
  }
  StatusOr<std::unique_ptr<io::File>> open_like(const std::string& path, io::OpenMode mode,
                                                const std::string& like) override {
    RS_RETURN_IF_ERROR(open_error);
    return now().open_like(path, mode, like);
  }
  StatusOr<std::vector<std::string>> list(const std::string& path) override { return now().list(path); }
  StatusOr<io::FileStat> stat(const std::string& path) override { return now().stat(path); }
  Status make(const std::string& path) override { return now().make(path); }
  Status rename(const std::string& from, const std::string& to) override { return now().rename(from, to); }
  Status remove(const std::string& path) override { return now().remove(path); }
  Status sync(const std::string& path) override { return now().sync(path); }

  io::Directory& folder_;
  int from_ = 0;
  std::vector<std::function<void()>> acts_;
  size_t done_ = 0;
};

inline std::string numbered(int from, int to) {
  std::string text;
  for (int i = from; i < to; ++i) absl::StrAppend(&text, "line ", i, " of a log\n");
  return text;
}

// A job on a simulated disk. Each split is an epoch, whose record goes through its encoding.
struct TailRig {
  explicit TailRig(const std::string& content) {
    disk.put(log, content);
    graph.files.push_back({log});
    EXPECT_TRUE(note_head(&graph.files[0], &busy).ok());
    restart();
  }
  void restart() {
    tail.emplace(graph, records, &busy, [this](const std::string& text) { notes += text + "\n"; });
    for (const TailEpoch& epoch : records) tail->acknowledged(epoch.splits.back());
    age();
  }
  void follow_folder() {
    graph.find_logs = [](io::Directory& directory) {
      std::vector<std::string> paths = directory.list("/d").value();
      for (std::string& path : paths) path.insert(0, "/d/");
      return paths;
    };
  }
  void age(int64_t ns = kSecond / 10) { world.clock.spend(ns); }
  void look() { failure.Update(tail->look(world.clock.now_ns(), world.clock.wall_ns())); }
  std::string step(size_t most = SIZE_MAX) {
    look();
    const StatusOr<std::string_view> peeked = tail->peek();
    failure.Update(peeked.status());
    const std::string lines(peeked.value_or("").substr(0, most));
    if (lines.empty()) return lines;
    const Split split = tail->consume(lines);
    const TailRecord record = tail->close_epoch();
    const std::string bytes = encode_tail_position(record);
    records.push_back({{split}, decode_tail_position(bytes).value()});
    EXPECT_TRUE(records.back().position.record == record && is_whole_tail_position(bytes) == record.whole);
    tail->acknowledged(split);
    return lines;
  }
  // All that comes in this time, and then the notes and the error, if there are any.
  std::string take(int64_t ns = 3 * kSecond) {
    std::string all;
    for (const int64_t end = world.clock.now_ns() + ns; world.clock.now_ns() < end && failure.ok(); age())
      for (std::string lines = step(); !lines.empty(); lines = step()) all += lines;
    return all + std::exchange(notes, "") + (failure.ok() ? "" : report_of(failure).message);
  }
  std::string replay(size_t epoch) {
    const auto& [splits, position] = records[epoch];
    if (position.record && position.record->texts.contains(splits[0].number))
      return position.record->texts.at(splits[0].number);
    const StatusOr<std::string> lines = tail->read_again(splits[0], true);
    return lines.ok() ? *lines + std::exchange(notes, "") : report_of(lines.status()).message;
  }
  void put(const std::string& path, const std::string& bytes) {
    age();
    disk.put(path, bytes);
  }
  void remove(const std::string& path) { EXPECT_TRUE(process.directory->remove(path).ok()); }
  void rewrite(const std::string& bytes) {
    age();
    disk.truncate(log, 0);
    disk.append(log, bytes);
  }
  const std::vector<LogMark>& recorded() const { return records.back().position.record->logs; }

  const std::string log = "/d/app.log";
  io::SimWorld world{1};
  io::SimDisk& disk = world.disk;
  io::SimProcess process = world.boot();
  BusyDirectory busy{process.directory.get()};
  Graph graph;
  std::vector<TailEpoch> records;
  std::optional<Tail> tail;
  std::string notes;
  Status failure;
};

// Each of these tests runs twice: the job sees the change, or finds it after a restart.
class TailChange : public testing::TestWithParam<bool> {
 protected:
  std::string after(TailRig& rig) {
    if (GetParam()) rig.restart();
    return rig.take();
  }
};
}  // namespace rs
