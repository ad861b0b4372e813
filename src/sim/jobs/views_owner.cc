#include "sim/jobs/views_owner.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/error.h"
#include "base/time.h"
#include "control/job_life.h"
#include "worker/node_message.h"

namespace rs::sim {
namespace {
constexpr int64_t kViewsOrderPauseNs = 200 * kMillisecond;
constexpr uint64_t kUpsertKeys = 20;
constexpr size_t kTableView = 0, kLastView = 9;  // Every version has these two.
constexpr int64_t kLastModulus = 2;

int64_t number_in_row(const std::string& row, const std::string& name) {
  return std::stoll(row.substr(row.find('"' + name + "\":") + name.size() + 3));
}

std::string view_stages(size_t view, int64_t modulus) {
  return absl::StrCat("set m = ", modulus, ", g = v % ", modulus,
                      view % 2 == 0 ? " | by m, g | stats s=sum(v)" : " | select m, g, k as s", " > view:out", view);
}
}  // namespace

ViewsOwner::ViewsOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, Verdict* verdict)
    : world_(*world),
      cluster_(*cluster),
      verdict_(*verdict),
      random_(world->seed, "views owner"),
      upserts_(draw_upserts(workload)),
      duration_ns_(static_cast<int64_t>(workload.knob("seconds").draw(&random_)) * kSecond),
      versions_{Version{{2, 3}}},
      jobs_(world, cluster),
      storage_(world, cluster),
      feed_({.target = {.name = "table", .id = derived_uuid("table")},
             .before = lines(0, upserts_.size() / 4),
             .text = lines(upserts_.size() / 4, upserts_.size() - 1),
             .duration_ns = duration_ns_},
            world, &storage_, verdict),
      readers_(world->seed, std::bind_front(&ViewsOwner::compare, this), verdict) {
  for (uint64_t updates = workload.knob("updates").draw(&random_); updates > 0; --updates) {
    Version next = versions_.back();
    const size_t view = random_.between(1, 4);
    if (next.erase(view) == 0 || random_.coin()) next[view] = static_cast<int64_t>(versions_.size()) + 3;
    versions_.push_back(std::move(next));
  }
  cluster_.tasks().have_disks = true;
  cluster_.tasks().view_files = &readers_.files();
}

std::vector<ViewsOwner::Upsert> ViewsOwner::draw_upserts(const Weather& workload) {
  std::vector<Upsert> upserts(workload.knob("lines").draw(&random_));
  for (Upsert& upsert : upserts)
    upsert = {static_cast<int64_t>(random_.below(kUpsertKeys)), static_cast<int64_t>(random_.below(1000))};
  return upserts;
}

// Each line has its number, so the table tells how many of them an epoch has applied.
std::string ViewsOwner::lines(size_t begin, size_t end) const {
  std::string text;
  for (size_t line = begin; line < end; ++line)
    absl::StrAppendFormat(&text, "{\"k\":%d,\"v\":%d,\"n\":%d}\n", upserts_[line].key, upserts_[line].value, line + 1);
  return text;
}

std::string ViewsOwner::job_text(const Version& version) {
  std::string text = "json:stream:table changes=upserts key=k | tee (select k, v, n > view:out0)";
  for (const auto& [view, modulus] : version) absl::StrAppend(&text, " | tee (", view_stages(view, modulus), ")");
  return absl::StrCat(text, " | ", view_stages(kLastView, kLastModulus));
}

ViewRows ViewsOwner::wanted_rows(size_t view, int64_t modulus, size_t upserts) const {
  std::map<int64_t, size_t> table;  // The last line of each key.
  for (size_t line = 0; line < upserts; ++line) table[upserts_.at(line).key] = line;
  const auto row = [modulus](int64_t group, int64_t number) {
    return absl::StrFormat(R"({"m":%d,"g":%d,"s":%d})", modulus, group, number);
  };
  ViewRows rows;
  std::map<int64_t, int64_t> sums;
  for (const auto& [key, line] : table) {
    const int64_t value = upserts_[line].value;
    if (view == kTableView)
      ++rows[absl::StrFormat(R"({"k":%d,"v":%d,"n":%d})", key, value, line + 1)];
    else if (view % 2 == 0)
      sums[value % modulus] += value;
    else
      ++rows[row(value % modulus, key)];
  }
  for (const auto& [group, sum] : sums) ++rows[row(group, sum)];
  return rows;
}

void ViewsOwner::compare(uint64_t epoch, const std::map<size_t, ViewRows>& views) {
  const auto is_empty = [](const auto& view) { return view.second.empty(); };
  if (!views.contains(kTableView) || !views.contains(kLastView) || std::ranges::any_of(views, is_empty))
    return breach(Invariant::kRecomputed, absl::StrCat("a view has no rows in epoch ", epoch));
  size_t upserts = 0;
  for (const auto& [row, copies] : views.at(kTableView))
    upserts = std::max(upserts, static_cast<size_t>(number_in_row(row, "n")));
  if (upserts < std::exchange(shown_upserts_, upserts))
    return breach(Invariant::kViewsAdvance, absl::StrCat("the table has gone back in epoch ", epoch));
  shown_version_.clear();
  for (const auto& [view, rows] : views) {
    const int64_t modulus = view == kTableView ? 0 : number_in_row(rows.begin()->first, "m");
    if (view != kTableView && view != kLastView) shown_version_[view] = modulus;
    if (rows != wanted_rows(view, modulus, upserts))
      return breach(Invariant::kRecomputed, absl::StrCat("view ", view, " has other rows in epoch ", epoch));
  }
  if (!std::ranges::contains(versions_, shown_version_))
    return breach(Invariant::kRecomputed, absl::StrCat("epoch ", epoch, " has the views of no version"));
  ++counts_["compared epochs of views"];
}

void ViewsOwner::begin() {
  JobOrder submission{.kind = JobOrder::Kind::kSubmit};
  submission.request.text = job_text(versions_[0]);
  submission.request.request_id = "views";
  jobs_.send(submission, [this](const StatusOr<JobAnswer>& answer) {
    last_answer_ = answer.status().ToString();
    if (!answer.ok()) return storage_.later(kViewsOrderPauseNs, [this] { begin(); });
    id_ = answer->jobs.at(0).id;
    is_busy_ = false;
    feed_.begin();
  });
}

void ViewsOwner::says(const TaskLife& /*life*/, io::ConnectionId /*connection*/, const io::Frame& frame) {
  if (!node_message_bounds().contains(frame.type)) return;
  const NodeMessage message = decode_message(frame).value();
  const auto* const open = std::get_if<OpenLog>(&message);
  if (open != nullptr && open->skips_records) ++counts_["heirs that began from memory"];
}

// The owner decides by the job's record in the meta store, which is never stale.
void ViewsOwner::look() {
  if (is_busy_ || is_done_ || world_.clock.now_ns() < next_ns_) return;
  const JobRecord record = decode_record(cluster_.meta().table().find(job_key(id_)).value().value).value();
  is_done_ = record.state == JobState::kCanceled;
  if (is_done_) return;
  if (has_ended(record.state)) return breach(Invariant::kReason, record.reason);
  if (!record.failed_update.empty() && !has_cancelled_) return breach(Invariant::kReason, record.failed_update);
  if (record.next && random_.below(40) == 0) {
    has_cancelled_ = true;
    return order({.kind = JobOrder::Kind::kCancelUpdate, .job = id_});
  }
  if (is_changing(record)) return;
  if (record.text != job_text(versions_[version_])) {
    JobOrder update{.kind = JobOrder::Kind::kUpdate, .job = id_};
    update.request.text = job_text(versions_[version_]);
    return order(std::move(update));
  }
  if (version_ + 1 < versions_.size()) {
    ++version_;
    next_ns_ = world_.clock.now_ns() +
               static_cast<int64_t>(random_.below(static_cast<uint64_t>(duration_ns_) / versions_.size()));
  } else if (shown_upserts_ == upserts_.size()) {
    if (shown_version_ != versions_.back()) return breach(Invariant::kRecomputed, "an earlier version is shown");
    order({.kind = JobOrder::Kind::kStop, .job = id_});
  } else if (feed_.is_done() && shown_upserts_ + 1 == upserts_.size() && !std::exchange(has_killed_, true)) {
    kill_tasks();
    feed_.extend(lines(shown_upserts_, upserts_.size()));
  }
}

void ViewsOwner::order(JobOrder order) {
  is_busy_ = true;
  const JobOrder::Kind kind = order.kind;
  jobs_.send(std::move(order), [this, kind](const StatusOr<JobAnswer>& answer) {
    is_busy_ = false;
    last_answer_ = answer.status().ToString();
    if (!answer.ok()) next_ns_ = world_.clock.now_ns() + kViewsOrderPauseNs;
    if (kind == JobOrder::Kind::kUpdate && error_id(answer.status()) == ErrorId::kUpdateRefused)
      return breach(Invariant::kReason, last_answer_);
    if (answer.ok() && kind != JobOrder::Kind::kStop)
      ++counts_[kind == JobOrder::Kind::kUpdate ? "updates of views" : "cancelled updates of views"];
  });
}

void ViewsOwner::kill_tasks() {
  for (const TaskLife* const life : cluster_.tasks().living()) cluster_.tasks().end(*life, SIGKILL);
}

std::string ViewsOwner::waits_for() const {
  if (is_done_) return "";
  return absl::StrCat(id_, " shows ", shown_upserts_, " of ", upserts_.size(), " lines, and should have version ",
                      version_, "; last answer: ", last_answer_);
}

void ViewsOwner::breach(Invariant invariant, const std::string& what) {
  verdict_.breach(invariant, absl::StrCat(id_, ", version ", version_, ": ", what));
}
}  // namespace rs::sim
