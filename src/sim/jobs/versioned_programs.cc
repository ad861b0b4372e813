#include "sim/jobs/versioned_programs.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sim/jobs/versioned_job.h"
#include "sim/reference.h"

namespace rs::sim {
namespace {
constexpr uint64_t kLongestTimerMs = 1500;  // Long enough for a timer to meet a crash or a change of layout.
constexpr io::ProgramStep kFails{io::ProgramState::kEnded, 1};

// What decides whether a program fails.
struct Conditions {
  io::SimClock* clock = nullptr;
  const Database* database = nullptr;
  bool strict = false;

  bool is_away() const { return clock->now_ns() < database->away_until_ns; }
  bool fails_to_start() const { return database->needed_at_start && is_away(); }
  bool fails_on(std::string_view line) const { return is_away() || (strict && line.starts_with(kBadKey)); }
};

Conditions conditions_of(io::SimWorld* world, const Database* database, const std::string& rules) {
  RS_CHECK(rules == kStrictRules || rules == kLenientRules, "a program finds the whole file that was shipped");
  return {&world->clock, database, rules == kStrictRules};
}

io::Program tag(const std::string& version, const Conditions& conditions) {
  return [version, conditions, open = std::string()](const io::ProgramIo& io) mutable {
    if (conditions.fails_to_start()) return kFails;
    open += io.input;
    for (size_t end = open.find('\n'); end != std::string::npos; end = open.find('\n')) {
      if (conditions.fails_on(open)) return kFails;
      absl::StrAppend(io.out, open.substr(0, end), "t", version, "\n");
      open.erase(0, end + 1);
    }
    return io::ProgramStep{};
  };
}

// Written from the protocol's page alone, so that it shares no mistake with the engine's frames.
class TallyOperator {
 public:
  explicit TallyOperator(const Conditions& conditions) : conditions_(conditions) {}

  io::ProgramStep operator()(const io::ProgramIo& io) {
    if (conditions_.fails_to_start()) return kFails;
    input_ += io.input;
    for (size_t end = input_.find('\n'); end != std::string::npos; end = input_.find('\n')) {
      const size_t space = input_.find(' ');
      const size_t size = number_in(input_.substr(space + 1, end - space - 1));
      if (input_.size() < end + 1 + size) break;
      const std::string name = input_.substr(0, space);
      const std::vector<std::string> body = lines_of(input_.substr(end + 1, size));
      input_.erase(0, end + 1 + size);
      if (!take(name, body, io)) return kFails;
    }
    return {};
  }

 private:
  struct Counts {
    uint64_t lines = 0, unreported = 0;
  };

  static uint64_t number_in(const std::string& text) {
    uint64_t number = 0;
    RS_CHECK(absl::SimpleAtoi(text, &number), "sizes, times and counts are decimal numbers");
    return number;
  }
  static void send(const char* name, const std::string& body, const io::ProgramIo& io) {
    absl::StrAppend(io.out, name, " ", body.size(), "\n", body);
  }

  // Returns false if the process exits.
  bool take(const std::string& name, const std::vector<std::string>& body, const io::ProgramIo& io) {
    if (name == "hello") send("ready", "version=1\n", io);
    if (name == "state") load(body);
    for (size_t i = 0; name == "forget" && i < body.size(); ++i) cache_.erase(body[i]);
    if (name == "step") begin_step(body);
    if (name == "flush") flush(io);
    if (failed_) return true;
    for (size_t i = 0; name == "timers" && i < body.size(); i += 2) fire(body[i], io);
    if (name == "keys") keys_ = body;
    if (name == "lines") return count(body, io);
    if (name != "end") return true;
    for (const auto& [key, counts] : cache_) send("out", absl::StrCat("end ", key, " ", counts.lines, "\n"), io);
    return true;
  }

  void load(const std::vector<std::string>& pairs) {
    RS_CHECK(pairs.size() % 2 == 0, "each key has a value");
    for (size_t i = 0; i < pairs.size(); i += 2) {
      const std::string& value = pairs[i + 1];
      const size_t space = value.find(' ');
      cache_[pairs[i]] = {number_in(value.substr(0, space)), number_in(value.substr(space + 1))};
    }
  }

  void begin_step(const std::vector<std::string>& settings) {
    const uint64_t before = time_ms_;
    for (const std::string& setting : settings)
      if (setting.starts_with("time=")) time_ms_ = number_in(setting.substr(setting.find('=') + 1));
    RS_CHECK(time_ms_ >= before, "the time of steps never decreases");
  }

  void fire(const std::string& key, const io::ProgramIo& io) {
    send("out", absl::StrCat("timer ", key, " ", std::exchange(cache_[key].unreported, 0), "\n"), io);
    changed_.insert(key);
  }

  // After an error it exits or stays, with the lines before that one counted in its cache.
  bool count(const std::vector<std::string>& lines, const io::ProgramIo& io) {
    const std::vector<std::string> keys = std::exchange(keys_, {});
    RS_CHECK(keys.size() == lines.size(), "each line has a key");
    for (size_t i = 0; i < lines.size(); ++i) {
      if (conditions_.fails_on(lines[i])) {
        send("error", lines[i] + "\nit does not like this line\n", io);
        failed_ = true;
        return io.random->below(4) > 0;
      }
      Counts& counts = cache_[keys[i]];
      changed_.insert(keys[i]);
      send("out", absl::StrCat(lines[i], " #", ++counts.lines, "\n"), io);
      if (++counts.unreported == 1)
        send("timer", absl::StrCat(keys[i], "\n", time_ms_ + io.random->below(kLongestTimerMs), "\n"), io);
    }
    return true;
  }

  void flush(const io::ProgramIo& io) {
    std::string pairs;
    for (const std::string& key : std::exchange(changed_, {}))
      absl::StrAppend(&pairs, key, "\n", cache_[key].lines, " ", cache_[key].unreported, "\n");
    if (!std::exchange(failed_, false)) send("put", pairs, io);
    send("done", "", io);
  }

  Conditions conditions_;
  std::string input_;
  std::map<std::string, Counts> cache_;
  std::set<std::string> changed_;
  std::vector<std::string> keys_;
  uint64_t time_ms_ = 0;
  bool failed_ = false;  // It skips the rest of this step.
};
}  // namespace

void add_versioned_programs(io::SimWorld* world, const Database* database) {
  world->children.add("tag", [world, database](const std::vector<std::string>& argv) {
    return tag(argv.at(1), conditions_of(world, database, argv.at(2)));
  });
  world->children.add("tally", [world, database](const std::vector<std::string>& argv) {
    return TallyOperator(conditions_of(world, database, argv.at(1)));
  });
}
}  // namespace rs::sim
