#include "node/inspect/inspectors.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "node/inspect/inspector_start.h"
#include "node/jobs/job_files.h"

namespace rs {
using InspectionKind = InspectionOrder::Kind;

class Inspectors::Process final : public Inspection {
 public:
  Process(Inspectors* owner, const InspectionOrder& order, std::unique_ptr<io::Child> child, std::string input)
      : owner_(*owner),
        entry_(owner->running_.insert(order.kind)),
        deadline_ns_(order.kind == InspectionKind::kFollowTap || order.may_change
                         ? kNever
                         : owner->clock_.now_ns() + kMaxSeconds * kSecond),
        child_(std::move(child)),
        input_(std::move(input)) {
    RS_CHECK(child_ != nullptr && !input_.empty(), "an inspector has been started, and waits for its order");
  }
  ~Process() override { owner_.running_.erase(entry_); }

  StatusOr<bool> read(size_t at_most, std::string* to) override {
    write_input();
    if (owner_.clock_.now_ns() >= deadline_ns_) return stopped(absl::StrCat("took more than ", kMaxSeconds, " s"));
    std::array<char, 16384> piece;
    while (at_most > 0) {
      const StatusOr<io::ReadResult> read = child_->read(std::span(piece).first(std::min(at_most, piece.size())));
      if (!read.ok() || read->kind == io::ReadResult::Kind::kEof) return outcome();
      if (read->kind == io::ReadResult::Kind::kWait) break;
      to->append(piece.data(), read->size);
      at_most -= read->size;
    }
    return false;
  }

 private:
  void write_input() {
    if (input_.empty()) return;
    const StatusOr<size_t> taken = child_->write(input_);
    input_.erase(0, taken.ok() ? *taken : input_.size());
    if (input_.empty()) child_->close_stdin();
  }

  StatusOr<bool> outcome() {
    const io::ChildExit exit = child_->exit();
    if (!exit.exited) return false;
    if (exit.exceeded == io::ChildLimit::kMemory)
      return stopped(absl::StrCat("needed more than ", kMaxMemoryBytes >> 20, " MiB of memory"));
    if (exit.exceeded) return stopped("started too many processes");
    if (exit.signal == 0 && exit.code == 0) return true;
    std::string words = child_->stderr_tail();
    absl::StripAsciiWhitespace(&words);
    return make_error(ErrorId::kInspectionLimit,
                      exit.signal != 0 ? absl::StrCat("the inspector got signal ", exit.signal)
                                       : absl::StrCat("the inspector exited with code ", exit.code),
                      {{"stderr", words}, {"next", "try again; if it keeps failing, report it as a bug"}});
  }

  static Status stopped(const std::string& why) {
    return make_error(ErrorId::kInspectionLimit, "the request was stopped, because it " + why,
                      {{"next", "ask for less, or check the cluster with rainstorm status"}});
  }

  Inspectors& owner_;
  const std::multiset<InspectionKind>::iterator entry_;
  const int64_t deadline_ns_;
  const std::unique_ptr<io::Child> child_;
  std::string input_;  // What the child has not taken yet.
};

Inspectors::Inspectors(Options options, const KnownJobs* jobs, io::Children* children, io::Clock* clock)
    : options_(std::move(options)), jobs_(*jobs), children_(*children), clock_(*clock) {
  RS_CHECK(!options_.own_path.empty(), "the node knows its executable");
}

Status Inspectors::check_room(InspectionKind kind) const {
  const auto busy = [this](size_t running, const char* what) {
    return make_error(ErrorId::kInspectionsBusy, absl::StrCat(options_.node, " is already serving ", running, what),
                      {{"next", "try again, or ask another node"}});
  };
  const size_t taps = running_.count(InspectionKind::kFollowTap);
  if (kind == InspectionKind::kFollowTap) return taps < kMaxRunning ? Ok() : busy(taps, " taps");
  if (kind == InspectionKind::kPreview && running_.count(kind) >= kMaxPreviews) return busy(kMaxPreviews, " previews");
  return running_.size() - taps < kMaxRunning ? Ok() : busy(kMaxRunning, " requests of this kind");
}

StatusOr<std::unique_ptr<Inspection>> Inspectors::begin(const InspectionOrder& order) {
  constexpr uint64_t kMaxProcesses = 256;
  RS_RETURN_IF_ERROR(check_room(order.kind));
  InspectorStart start{order, options_.cluster, options_.node, options_.key_file};
  if (const KnownJob* known = jobs_.resolve(order.job)) {
    start.order.job = known->record.id;
    start.spec = spec_name(known->record);
    start.layout = known->record.layout;
  }
  const io::ChildSpec spec{.argv = {options_.own_path, std::string(kInspectorCommand)},
                           .stderr_path = "/dev/null",
                           .limits = io::ChildLimits{kMaxMemoryBytes, kMaxProcesses},
                           .working_directory = "/"};
  StatusOr<std::unique_ptr<io::Child>> child = children_.start(spec);
  if (!child.ok())
    return make_error(ErrorId::kInspectionLimit,
                      absl::StrCat("could not start an inspector: ", child.status().message()),
                      {{"next", "check the node's executable and its limits, or ask another node"}});
  return std::unique_ptr<Inspection>(
      std::make_unique<Process>(this, order, *std::move(child), encode_inspector_start(start)));
}

int64_t Inspectors::next_poll_ns() const {
  if (running_.empty()) return kNever;
  const bool only_follows = running_.count(InspectionKind::kFollowTap) == running_.size();
  return clock_.now_ns() + (only_follows ? 50 : 10) * kMillisecond;
}
}  // namespace rs
