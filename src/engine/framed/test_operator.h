// For tests: an operator that runs as a simulated child. It counts the lines of each key and writes "KEY COUNT" for
// each line, "KEY fired" for each timer, and "KEY=COUNT" for each key at the end. Some lines are also commands.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/framed/frame.h"
#include "engine/task/chunk.h"
#include "io/sim/children.h"

namespace rs::framed {
struct TestScript {  // Shared by all of its processes.
  int64_t expire_ms = 0;
  int flaky = 0;        // How many more times the line "flaky" fails.
  bool outage = false;  // Every line fails.
  bool exits_on_error = false;
  int starts = 0, steps = 0;
};

class TestOperator {
 public:
  static io::ProgramFactory factory(TestScript* script) {
    return [script](const std::vector<std::string>&) -> io::Program {
      ++script->starts;
      return [self = std::make_shared<TestOperator>(script)](const io::ProgramIo& io) { return self->step(io); };
    };
  }
  explicit TestOperator(TestScript* script) : script_(script) {}

 private:
  io::ProgramStep step(const io::ProgramIo& io) {
    out_ = io.out;
    const Status fed = reader_.feed(io.input);
    RS_CHECK(fed.ok(), "the engine sends only frames");
    for (auto frame = reader_.next(); frame && next_.state == io::ProgramState::kRuns; frame = reader_.next()) {
      if (frame->name == "flush") flush();
      if (!failed_) receive(*frame);
    }
    if (next_.code != 0) io.err->append("last words\n");
    return next_;
  }

  void receive(const Frame& frame) {
    const std::string& name = frame.name;
    std::string_view body = frame.body;
    if (name == "hello") {
      keyed_ = find_setting(body, "keyed") == "1";
      const std::string expire = script_->expire_ms > 0 ? "expire=" + std::to_string(script_->expire_ms) + "\n" : "";
      return put_frame(out_, "ready", "version=1\n" + expire);
    }
    if (name == "step") {
      ++script_->steps;
      time_ms_ = std::stoll(std::string(find_setting(body, "time").value_or("")));
      return;
    }
    if (name == "keys") {
      keys_ = body;
      return;
    }
    if (name == "end") {
      for (const auto& [key, count] : counts_) put_frame(out_, "out", key + "=" + std::to_string(count) + "\n");
    }
    const std::string own_keys = name == "lines" && !keys_.empty() ? std::exchange(keys_, {}) : frame.body;
    for (std::string_view keys = own_keys; !body.empty() && !failed_ && next_.state == io::ProgramState::kRuns;) {
      const std::string first(take_line(&body));
      if (name == "lines") count_line(std::string(take_line(&keys)), first);
      if (name == "forget") counts_.erase(first);
      if (name == "state") counts_[first] = std::stoi(std::string(take_line(&body)));
      if (name == "timers" && !take_line(&body).empty()) put_frame(out_, "out", first + " fired\n");
    }
  }

  void count_line(const std::string& key, const std::string& line) {
    if (keyed_ || line == "remember") changed_.insert(key);
    const int count = keyed_ ? ++counts_[key] : 1;
    put_frame(out_, "out", key + " " + std::to_string(count) + "\n");
    if (line.starts_with("timer "))
      put_frame(out_, "timer", key + "\n" + std::to_string(time_ms_ + std::stoi(line.substr(6))) + "\n");
    if (line == "cancel") put_frame(out_, "timer", key + "\n\n");
    if (line == "drop") counts_.erase(key);
    if (line == "foreign") put_frame(out_, "put", "other\n1\n");
    if (line == "print") out_->append("Hello, world\n");
    if (line == "hang") next_ = {io::ProgramState::kHangs};
    if (line == "crash") next_ = {io::ProgramState::kEnded, 7};
    failed_ =
        script_->outage || line == "bad" || (line == "once" && count > 1) || (line == "flaky" && script_->flaky-- > 0);
    if (!failed_) return;
    put_frame(out_, "error", line + "\nTraceback:\nValueError\n");
    if (script_->exits_on_error) next_ = {io::ProgramState::kEnded, 1};
  }

  void flush() {
    if (std::exchange(failed_, false)) changed_.clear();
    for (const std::string& key : std::exchange(changed_, {})) {
      if (counts_.contains(key)) {
        put_frame(out_, "put", key + "\n" + std::to_string(counts_[key]) + "\n");
      } else {
        put_frame(out_, "delete", key + "\n");
      }
    }
    put_frame(out_, "done", "");
  }

  TestScript* script_;
  FrameReader reader_;
  std::string* out_ = nullptr;
  io::ProgramStep next_;
  bool keyed_ = false, failed_ = false;
  int64_t time_ms_ = 0;
  std::string keys_;
  std::map<std::string, int> counts_;
  std::set<std::string> changed_;
};

using Tuples = std::vector<std::pair<std::string, std::string>>;  // Keys and lines.

inline Chunk keyed_chunk(uint64_t epoch, uint64_t split, const Tuples& tuples) {
  std::string payload;
  for (const auto& [key, line] : tuples) {
    put_string(&payload, key);
    put_string(&payload, line + "\n");
  }
  return make_chunk(Epoch(epoch), {TaskId(0), split, 0}, PayloadKind::kKeyed, std::move(payload), tuples.size());
}
}  // namespace rs::framed
