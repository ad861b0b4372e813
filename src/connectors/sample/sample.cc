#include "connectors/sample/sample.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/time.h"
#include "connectors/registry.h"
#include "connectors/sample/events.h"
#include "format/text/scan.h"

namespace rs::sample {
namespace {
constexpr std::string_view kConfigMark = "SMC1", kPositionMark = "SMP1";  // They name the formats.
constexpr uint64_t kHighestRate = 1'000'000, kMostRows = 1'000'000'000;
constexpr int64_t kFixedStartNs = int64_t{1'767'225'600} * kSecond;  // 2026-01-01T00:00:00Z.
constexpr int64_t kShortestPauseNs = 10 * kMillisecond;

struct Config {
  Series series;                     // Without a start, it begins when the job first read the source.
  std::optional<uint64_t> end = {};  // The number of its events.
};
template <class Fields>
void fields_of(Config& config, Fields& f) {
  Series& series = config.series;
  f(choice(series.subject, Subject::kWeb), series.seed, series.rate, series.start_ns, config.end);
}

std::string encode_config(Config config) { return std::string(kConfigMark) + write_fields(config); }

std::optional<uint64_t> whole_number(std::string_view text, uint64_t least, uint64_t most) {
  uint64_t number = 0;
  const bool is_valid = absl::SimpleAtoi(std::string(text), &number) && number >= least && number <= most;
  return is_valid ? std::optional(number) : std::nullopt;
}

template <uint64_t kLeast, uint64_t kMost>
Status check_number(std::string_view value) {
  if (whole_number(value, kLeast, kMost)) return Ok();
  return make_error(ErrorId::kBadValue, "`" + std::string(value) + "` is not a valid value of this option",
                    {{"next", absl::StrCat("use a whole number from ", kLeast, " to ", kMost)}});
}

Status check_subject(std::string_view name) {
  if (name == "orders" || name == "web") return Ok();
  return make_error(ErrorId::kBadSource, "there is no sample `" + std::string(name) + "`",
                    {{"next", "write sample:orders or sample:web"}});
}

Config config_in(const SourceAddress& source) {
  RS_CHECK(is_sample(source) && source.paths.size() == 1, "the source is one sample");
  const auto setting = [&source](const char* name) {
    const auto found = source.settings.find(name);
    return found != source.settings.end() ? whole_number(found->second, 0, UINT64_MAX) : std::nullopt;
  };
  Config config{.series = {.subject = source.paths[0].text == "web" ? Subject::kWeb : Subject::kOrders},
                .end = setting("rows")};
  config.series.seed = setting("seed").value_or(config.series.seed);
  config.series.rate = setting("rate").value_or(config.series.rate);
  if (config.end) config.series.start_ns = kFixedStartNs;
  return config;
}

// One task reads all events, in order. Those of an endless source are handed out when their time has come.
class SampleSource final : public Source {
 public:
  explicit SampleSource(const SourceContext& context)
      : clock_(*context.clock),
        counters_(*context.counters),
        name_(absl::StrCat(std::string(kScheme), ":", context.graph.source.names.at(0))) {
    const std::string_view config = context.graph.source.config;
    is_intact_ = config.starts_with(kConfigMark) && read_fields(config.substr(kConfigMark.size()), &config_) &&
                 config_.series.rate > 0 && config_.series.rate <= kHighestRate;
    if (config_.series.start_ns == 0) config_.series.start_ns = context.graph.source.dates.first_start * kSecond;
  }

  SourceTraits traits() const override { return {.sequential = true}; }

  Status restore(std::span<const LoggedSource> records) override {
    const std::string_view last = records.empty() ? "" : std::string_view(records.back().record.position);
    if (!is_intact_ || (!records.empty() && !read_position(last)))
      return make_error(ErrorId::kStateDamaged, "could not read the job's position in " + name_);
    if (config_.series.start_ns == 0)
      return make_error(ErrorId::kBadSource, "a job under the rules of an older version cannot read " + name_,
                        {{"next", "start a new job, on a cluster after upgrading all nodes"}});
    due_ = first_due_ = due_events();
    return Ok();
  }

  // The events that are due change only here, so that a split is not followed at once by another with a single event.
  StatusOr<int64_t> discover() override {
    const int64_t now_ns = clock_.now_ns();
    if (!config_.end && now_ns >= next_look_ns_) {
      due_ = due_events();
      const int64_t wait_ns = time_of_event(config_.series, due_) - clock_.wall_ns();
      next_look_ns_ = now_ns + std::clamp(wait_ns, kShortestPauseNs, kSecond);
    }
    counters_.lag_bytes.set((due_ - next_) * kEventBytes);
    return config_.end ? kNever : next_look_ns_;
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    if (next_ == due_) return Offer{.kind = config_.end ? Offer::Kind::kEnd : Offer::Kind::kWait};
    const uint64_t count = std::min({due_ - next_, demand.lines, kReadBytes / kEventBytes});
    if (count == 0) return Offer{.kind = Offer::Kind::kRetry};
    const uint64_t first = std::exchange(next_, next_ + count);
    offered_.clear();
    put_events(config_.series, first, next_, &offered_);
    return Offer{.kind = Offer::Kind::kSplit,
                 .begin = first * kEventBytes,
                 .end = next_ * kEventBytes,
                 .lines = offered_,
                 .last = is_input_done(0)};
  }

  bool is_caught_up() const override { return !config_.end && next_ == due_; }
  bool is_filled() override { return next_ >= first_due_; }
  bool is_input_done(size_t) const override { return next_ == config_.end; }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    if (!is_input_done(0))
      each({.state = is_caught_up() ? PartitionState::kCaughtUp : PartitionState::kBehind, .name = name_});
  }
  std::string position() override { return absl::StrCat(std::string(kPositionMark), next_); }
  StatusOr<std::string> history_config(const std::string&) override { return encode_config({config_.series, next_}); }

  Status read(const Split& split, Purpose, const Lines& lines) override { return lines(split.begin, text_of(split)); }
  const std::string& name(uint32_t) override { return name_; }
  bool names_lines(const Split&) override { return true; }
  std::string place(const Split& split, const Fault& fault) override {
    if (!fault.offset) return name_;
    const std::string before = text_of(split).substr(0, *fault.offset - split.begin);
    return absl::StrCat(name_, ":", split.begin / kEventBytes + count_newlines(before) + 1);
  }

 private:
  bool read_position(std::string_view position) {
    return position.starts_with(kPositionMark) &&
           absl::SimpleAtoi(std::string(position.substr(kPositionMark.size())), &next_) &&
           next_ <= config_.end.value_or(next_);
  }

  // The clock may have been set back.
  uint64_t due_events() const {
    return config_.end.value_or(std::max(next_, events_until(config_.series, clock_.wall_ns())));
  }

  std::string text_of(const Split& split) const {
    std::string lines;
    put_events(config_.series, split.begin / kEventBytes, split.end / kEventBytes, &lines);
    return lines;
  }

  io::Clock& clock_;
  TaskCounters& counters_;
  const std::string name_;
  Config config_;
  bool is_intact_ = false;
  uint64_t next_ = 0, due_ = 0;  // The events before these numbers have been handed out, and may be handed out.
  uint64_t first_due_ = 0;       // That is, when the task started.
  int64_t next_look_ns_ = 0;
  std::string offered_;
};

constexpr Setting kSampleSettings[] = {
    {"rate", "N", "events per second (100)", check_number<1, kHighestRate>},
    {"seed", "N", "another seed gives other events (1)", check_number<0, UINT64_MAX>},
    {"rows", "N", "only so many events, without waiting; they begin on 2026-01-01", check_number<0, kMostRows>},
};
}  // namespace

bool names_sample(std::string_view word) { return word == "sample:orders" || word == "sample:web"; }
std::string config_of(const SourceAddress& source) { return encode_config(config_in(source)); }
std::string schema_of(const SourceAddress& source) { return std::string(schema_of(config_in(source).series.subject)); }
uint64_t count_of(const SourceAddress& source) { return config_in(source).end.value_or(0); }

std::string first_events(const SourceAddress& source, size_t bytes) {
  Config config = config_in(source);
  const uint64_t count = std::min(bytes / kEventBytes, config.end.value_or(UINT64_MAX));
  config.series.start_ns = kFixedStartNs;
  std::string lines;
  put_events(config.series, 0, count, &lines);
  return lines;
}
}  // namespace rs::sample

namespace rs {
const SourceConnector kSampleSource = {
    .scheme = sample::kScheme,
    .argument = "orders|web",
    .summary = "generated events: a shop's orders, or a web log; never ends unless rows= is given",
    .location = Location::kGenerated,
    .names = SourceConnector::Names::kOne,
    .parallel = false,
    .names_logs = false,
    .settings = sample::kSampleSettings,
    .check_name = sample::check_subject,
    .is_endless = [](const SourceAddress& source) { return !source.settings.contains("rows"); },
    .resolve = [](const SourceAddress& source, Resolver*) -> StatusOr<ResolvedSource> {
      return ResolvedSource{.config = sample::config_of(source),
                            .bytes = sample::count_of(source) * sample::kEventBytes};
    },
    .open = [](const SourceContext& context, StorageClient*) -> std::unique_ptr<Source> {
      return std::make_unique<sample::SampleSource>(context);
    },
};
}  // namespace rs
