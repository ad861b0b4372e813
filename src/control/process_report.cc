#include "control/process_report.h"

#include "base/fields.h"

namespace rs {
namespace {
constexpr char kReportFormat = 1, kLongFormat = 2;  // The second one has three more fields.
}

template <class Fields>
void fields_of(TaskFacts& facts, Fields& f) {
  f(facts.task, facts.tuples_in, facts.tuples_out, facts.bytes_in, facts.duplicates_rejected, facts.state_keys,
    facts.state_bytes, facts.busy_ns, facts.blocked_ns);
}
template <class Fields>
void fields_of(ProcessReport& report, Fields& f) {
  f(report.job, report.process, report.incarnation, choice(report.state, ProcessReport::State::kExited), report.pid,
    report.endpoint, report.log, report.stage, report.number, report.operation, report.writes_output, report.epoch,
    report.failure, report.own_failure, report.unreachable, report.waits_for_files, report.tasks);
}

void encode_report(const ProcessReport& report, std::string* out) {
  const bool is_long = report.stopped_behind || report.at_ns != 0 || report.missing_numbers > 0;
  out->push_back(is_long ? kLongFormat : kReportFormat);
  out->append(write_fields(report));
  if (!is_long) return;
  ProcessReport rest = report;
  StructWriter writer(out);
  writer(rest.stopped_behind, rest.at_ns, rest.missing_numbers);
}

bool decode_report(ByteReader* in, ProcessReport* report) {
  const char format = in->fixed<char>();
  if (format != kReportFormat && format != kLongFormat) return false;
  StructReader reader(in);
  reader(*report);
  if (format == kReportFormat) return reader.ok();
  reader(report->stopped_behind, report->at_ns, report->missing_numbers);
  return reader.ok() && (report->stopped_behind || report->at_ns != 0 || report->missing_numbers > 0);
}
}  // namespace rs
