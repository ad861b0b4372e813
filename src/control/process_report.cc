#include "control/process_report.h"

#include <algorithm>
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"

namespace rs {
namespace {
// Each format has more fields than the one before.
constexpr char kReportFormat = 1, kLongFormat = 2, kLagFormat = 3, kFailureFormat = 4, kTimeReportFormat = 5;
constexpr char kMetricsReportFormat = 6, kRowErrorFormat = 7, kPartsReportFormat = 8;

// The first three formats have no field for the kind. They encode kEveryLine as these words in the failure's text.
FailureKind implied_kind(const ProcessReport& report) {
  constexpr std::string_view kEveryLineMarker = " lines in a row, so no line is to blame";
  return report.failure.find(kEveryLineMarker) == std::string::npos ? FailureKind::kTransient : FailureKind::kEveryLine;
}

// A report is written in the oldest format that holds it, so that leaders of earlier versions can read it.
char report_format(const ProcessReport& report) {
  if (report.isolates_failures) return kPartsReportFormat;
  if (std::ranges::any_of(report.tasks, [](const TaskFacts& task) { return !task.symptoms.row_error.empty(); }))
    return kRowErrorFormat;
  if (report.metrics) return kMetricsReportFormat;
  if (report.time.has_clocks) return kTimeReportFormat;
  if (report.failure_kind != implied_kind(report)) return kFailureFormat;
  if (report.lag_bytes > 0 || report.expiring_bytes > 0) return kLagFormat;
  return report.stopped_behind || report.at_ns != 0 || report.missing_numbers > 0 ? kLongFormat : kReportFormat;
}

template <class Fields>
void report_fields(char format, ProcessReport& report, Fields& f) {
  f(report);
  if (format >= kLongFormat) f(report.stopped_behind, report.at_ns, report.missing_numbers);
  if (format >= kLagFormat) f(report.lag_bytes, report.expiring_bytes);
  if (format >= kFailureFormat)
    f(choice(report.failure_kind, FailureKind::kPermanent));
  else
    report.failure_kind = implied_kind(report);
  if (format < kTimeReportFormat) return;
  TimeReport& time = report.time;
  f(time.watermark, time.partition, choice(time.reason, HoldReason::kDisconnected), time.late_rows, time.ahead_rows,
    time.kept_late_rows);
  if (format < kMetricsReportFormat) {
    time.has_clocks = true;
    return;
  }
  f(time.has_clocks, report.metrics);
  for (TaskFacts& task : report.tasks) f(task.symptoms);
  if (format < kRowErrorFormat) return;
  for (TaskFacts& task : report.tasks) f(task.symptoms.row_error);
  if (format < kPartsReportFormat) return;
  report.isolates_failures = true;
  f(report.parts, report.fill, report.fill_rows);
  for (TaskFacts& task : report.tasks)
    f(task.symptoms.inputs, task.symptoms.results, task.symptoms.busy_percent, task.outage, task.symptoms.backlog,
      task.counts);
}
}  // namespace

template <class Fields>
void fields_of(TaskFacts& facts, Fields& f) {
  f(facts.task, facts.tuples_in, facts.tuples_out, facts.bytes_in, facts.duplicates_rejected, facts.state_keys,
    facts.state_bytes, facts.busy_ns, facts.blocked_ns);
}
template <class Fields>
void fields_of(RowCount& count, Fields& f) {
  f(count.tuples, count.bytes);
}
template <class Fields>
void fields_of(JobParts::Count& count, Fields& f) {
  f(count.task, count.place);
}
template <class Fields>
void fields_of(JobParts::Source& source, Fields& f) {
  f(source.name, source.slot, source.counts);
}
template <class Fields>
void fields_of(JobParts::Result& result, Fields& f) {
  f(result.name, result.inputs, result.tasks, result.writers, result.reporter, result.place, result.counts,
    result.is_alert);
}
template <class Fields>
void fields_of(JobParts& parts, Fields& f) {
  f(parts.pacer, parts.sources, parts.results);
}
template <class Fields>
void fields_of(FillReport& fill, Fields& f) {
  f(fill.spec, choice(fill.state, FillReport::State::kFailed), fill.failure);
}
template <class Fields>
void fields_of(WorkCounts& work, Fields& f) {
  f(work.tuples_in, work.tuples_out, work.bytes_in, work.bytes_out, work.busy_ns, work.blocked_ns, work.commits,
    work.commit_ns, work.age_ns, work.retries, work.spilled_bytes, work.quarantined_rows);
}
template <class Fields>
void fields_of(OutputFacts& output, Fields& f) {
  f(output.stage, choice(output.routing, Routing::kSpread), output.refused, output.tuples, output.bytes);
}
template <class Fields>
void fields_of(ProcessMetrics& metrics, Fields& f) {
  f(metrics.at_ns, metrics.stage_tasks, metrics.is_quarantine, metrics.rescalable, metrics.input, metrics.work,
    metrics.pending_ns, metrics.outputs);
}
template <class Fields>
void fields_of(ProcessReport& report, Fields& f) {
  f(report.job, report.process, report.incarnation, choice(report.state, ProcessReport::State::kExited), report.pid,
    report.endpoint, report.log, report.stage, report.number, report.operation, report.writes_output, report.epoch,
    report.failure, report.own_failure, report.unreachable, report.waits_for_files, report.tasks);
}

FailureKind failure_kind_of(const Status& error) {
  RS_CHECK(!error.ok(), "only an error has a kind");
  const std::optional<ErrorId> id = error_id(error);
  const bool permanent = absl::IsInvalidArgument(error) || absl::IsDataLoss(error) || absl::IsNotFound(error) ||
                         absl::IsFailedPrecondition(error) || absl::IsOutOfRange(error) ||
                         absl::IsUnimplemented(error) || id == ErrorId::kLineGrows || id == ErrorId::kMemory ||
                         id == ErrorId::kOperatorProtocol || id == ErrorId::kObjectConflict;
  return permanent ? FailureKind::kPermanent : FailureKind::kTransient;
}

void drop_recent_fields(ProcessReport* report) {
  report->failure_kind = implied_kind(*report);
  report->time = {};
  drop_metrics(report);
}

void drop_metrics(ProcessReport* report) {
  report->metrics.reset();
  report->isolates_failures = false;
  report->parts.reset();
  report->fill.reset();
  for (TaskFacts& task : report->tasks) task.symptoms = {};
}

void encode_report(const ProcessReport& report, std::string* out) {
  out->push_back(report_format(report));
  ProcessReport fields = report;
  StructWriter writer(out);
  report_fields(report_format(report), fields, writer);
}

bool decode_report(ByteReader* in, ProcessReport* report) {
  const char format = in->fixed<char>();
  *report = {};
  StructReader reader(in);
  report_fields(format, *report, reader);
  return reader.ok() && format == report_format(*report);
}
}  // namespace rs
