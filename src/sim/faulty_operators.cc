#include "sim/faulty_operators.h"

#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "engine/selection.h"

namespace rs::sim {
namespace {
class LyingOperator : public Operator {
 public:
  explicit LyingOperator(std::shared_ptr<io::SimRandom> random) : random_(std::move(random)) {}
  Status process(const Batch& in, Emitter& out) override {
    static const std::vector<std::string> kKeys = {"0", "1", "2", "3", "4", "5", "6", "7"};
    std::vector<std::string_view> keys;
    for (const Run& run : in.runs) {
      for (uint32_t i = run.begin; i < run.end; ++i) {
        if (in.text[i] == '\n') keys.push_back(random_->pick(kKeys));
      }
    }
    return out.emit(Batch{in.text, in.runs, true, keys});
  }

 private:
  std::shared_ptr<io::SimRandom> random_;
};

class PickyOperator : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    Status status;
    selection_.keep(in, [&](std::string_view line) {
      const bool good = line.find('b') == line.npos;
      const std::string copy(line);
      if (!good && status.ok())
        status = out.refuse(line.size() % 2 == 0 ? copy : line, make_error(ErrorId::kBrokenCsv, "it has a b"));
      return good;
    });
    return !status.ok() || selection_.runs.empty() ? status : out.emit(selection_.of(in));
  }

 private:
  Selection selection_;
};

class MoodyOperator : public Operator {
 public:
  explicit MoodyOperator(std::shared_ptr<uint64_t> errors_due) : errors_due_(std::move(errors_due)) {}
  Status process(const Batch& in, Emitter& out) override {
    if (*errors_due_ == 0 || --*errors_due_ > 0) return out.emit(in);
    return make_error(ErrorId::kProgramFailed, "in a bad mood");
  }

 private:
  std::shared_ptr<uint64_t> errors_due_;
};
}  // namespace

std::unique_ptr<Operator> make_nondeterministic(std::shared_ptr<io::SimRandom> random) {
  return std::make_unique<LyingOperator>(std::move(random));
}
std::unique_ptr<Operator> make_refusing() { return std::make_unique<PickyOperator>(); }
std::unique_ptr<Operator> make_failing(std::shared_ptr<uint64_t> errors_due) {
  return std::make_unique<MoodyOperator>(std::move(errors_due));
}

io::ProgramFactory make_fragile_program() {
  return [accidents = std::make_shared<std::map<std::string, int>>()](const std::vector<std::string>&) {
    return [accidents, seen = std::string()](const io::ProgramIo& io) mutable {
      seen += io.input;
      io.out->append(io.input);
      const bool accident = io.at_end && io.random->below(8) == 0 && ++(*accidents)[seen] <= 3;
      if (!accident && seen.find(kPoisonWord) == seen.npos) return io::ProgramStep{};
      io.err->append("fault at\t" + std::to_string(io.random->next()) + "\nand no two runs say the same\n");
      return io::ProgramStep{io::ProgramState::kEnded, 1};
    };
  };
}
}  // namespace rs::sim
