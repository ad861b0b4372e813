#include "control/job_record.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/table/table.h"

namespace rs {
namespace {
// Each format has more fields than the one before.
constexpr char kFirstFormat = 1, kLayoutFormat = 2, kLiveFormat = 3, kResumeFormat = 4, kLateRowsFormat = 5,
               kSubmitterFormat = 6, kSqlFormat = 7, kFillFormat = 8, kFormerSourcesFormat = 9, kFactsFormat = 10,
               kInPlaceFormat = 11;

// A record is written in the oldest format that holds it, so that nodes of earlier versions can read it.
char record_format(const JobRecord& record) {
  if (record.heir.value != 0 || (record.next && record.next->update && record.next->update->in_place))
    return kInPlaceFormat;
  if (record.facts || (record.next && record.next->update && record.next->update->facts)) return kFactsFormat;
  if (record.former_tuples_in > 0 || record.former_bytes_in > 0 || (record.next && record.next->remaining_sources > 0))
    return kFormerSourcesFormat;
  const PlanChange update = record.next ? record.next->update.value_or(PlanChange()) : PlanChange();
  if (record.fill_logs > 0 || !record.failed_update.empty() || update.fill_logs > 0 || update.staying_processes > 0)
    return kFillFormat;
  if (!record.sql.empty() || (record.next && record.next->update && !record.next->update->sql.empty()))
    return kSqlFormat;
  if (!record.submitted_by.empty()) return kSubmitterFormat;
  if (record.totals.late_rows > 0 || record.totals.ahead_rows > 0) return kLateRowsFormat;
  if (needs_current_release(record)) return kResumeFormat;
  if (record.endless || record.sink != JobRecord().sink) return kLiveFormat;
  const bool first = record.begins_behind == Epoch() && record.former_processes == 0 && !is_changing(record) &&
                     !record.scaling && record.totals.missing_numbers == 0;
  return first ? kFirstFormat : kLayoutFormat;
}

bool can_keep_state(const JobRecord& record) {
  return record.state == JobState::kFailed || record.state == JobState::kCanceled;
}

bool has_sound_sizes(const JobRecord& record) {
  if (record.scaling && !is_sound(*record.scaling)) return false;
  if (!record.next) return true;
  const std::optional<PlanChange>& update = record.next->update;
  return record.next->processes > 0 && (!update || !update->scaling || is_sound(*update->scaling));
}

// Does every process have an incarnation of its own, out of those that were minted?
bool incarnations_fit(const JobRecord& record) {
  std::vector<Incarnation> all;
  for (const Assignment& process : record.processes) all.push_back(process.incarnation);
  std::sort(all.begin(), all.end());
  return all.empty() || (all.front().value > 0 && all.back().value <= record.minted &&
                         std::adjacent_find(all.begin(), all.end()) == all.end());
}
}  // namespace

template <class Fields>
void fields_of(Assignment& process, Fields& f) {
  f(process.node, process.incarnation, process.failures, process.epoch);
}
template <class Fields>
void fields_of(JobTotals& totals, Fields& f) {
  f(totals.tuples_in, totals.tuples_out, totals.bytes_in, totals.duplicates_rejected);
}
template <class Fields>
void fields_of(NextLayout& next, Fields& f) {
  f(next.spec, next.processes);
}
template <class Fields>
void fields_of(Scaling::Range& range, Fields& f) {
  f(range.stage, range.least, range.most);
}
template <class Fields>
void fields_of(Scaling& scaling, Fields& f) {
  f(choice(scaling.policy, Scaling::Policy::kBusy), scaling.low, scaling.high, scaling.rate, scaling.dry_run,
    scaling.ranges);
}
template <class Fields>
void fields_of(PlanChange& change, Fields& f) {
  f(change.text, change.scaling);
}
template <class Fields>
void fields_of(DefinitionFacts& facts, Fields& f) {
  f(facts.digest, facts.sources, facts.sinks, facts.sends_requests, facts.has_changing_rows, facts.follows_postgres,
    facts.branch_outputs, facts.scripts, facts.inferred_time);
}
template <class Fields>
void fields_of(InPlaceFill& fill, Fields& f) {
  f(fill.filler, fill.has_caught_up, fill.drained);
}
template <class Fields>
void fields_of(KeptState& kept, Fields& f) {
  f(kept.until_wall_ns, kept.draining, kept.former_tuples_out);
}
template <class Fields>
void fields_of(JobRecord& record, Fields& f) {
  f(record.id, record.spec, record.text, choice(record.state, JobState::kCanceled), record.reason, record.exactly_once,
    record.layout, record.minted, record.submitted_wall_ns, record.ended_wall_ns, record.output, record.output_begin,
    record.input_bytes, record.totals, record.processes);
}
template <class Fields>
void record_fields(char format, JobRecord& record, Fields& f) {
  f(record);
  if (format >= kLayoutFormat)
    f(record.begins_behind, record.loads_from, record.next, record.former_processes, record.scaling,
      record.totals.missing_numbers);
  if (format >= kLiveFormat) f(record.sink, record.endless);
  if (format < kResumeFormat) return;
  f(record.retry_for_ms, record.keep_state_ms, record.kept, record.first_spec_amended, record.recent_plan,
    record.secret);
  if (record.next) f(record.next->update);
  for (Assignment& process : record.processes) f(process.failing_since_wall_ns);
  if (format >= kLateRowsFormat) f(record.totals.late_rows, record.totals.ahead_rows);
  if (format >= kSubmitterFormat) f(record.submitted_by);
  if (format < kSqlFormat) return;
  f(record.sql);
  if (record.next && record.next->update) f(record.next->update->sql);
  if (format < kFillFormat) return;
  f(record.fills_behind, record.fill_logs, record.failed_update);
  if (record.next && record.next->update) f(record.next->update->fill_logs, record.next->update->staying_processes);
  if (format < kFormerSourcesFormat) return;
  f(record.former_tuples_in, record.former_bytes_in);
  if (record.next) f(record.next->remaining_sources);
  if (format < kFactsFormat) return;
  f(record.facts);
  if (record.next && record.next->update) f(record.next->update->facts);
  if (format < kInPlaceFormat) return;
  f(record.heir);
  if (record.next && record.next->update) f(record.next->update->in_place);
}

bool needs_current_release(const JobRecord& record) {
  const auto is_timed = [](const Assignment& process) { return process.failing_since_wall_ns != 0; };
  return record.retry_for_ms || record.keep_state_ms != 0 || record.kept || record.first_spec_amended ||
         record.recent_plan || !record.submitted_by.empty() || record.secret != Uuid() ||
         (record.next && record.next->update) || std::ranges::any_of(record.processes, is_timed);
}

void end_job(JobRecord* record, JobState state, std::string_view reason, int64_t wall_ns) {
  RS_CHECK(!has_ended(record->state) && has_ended(state), "a job ends once");
  RS_CHECK(state != JobState::kFailed || !reason.empty(), "a job that failed says why");
  record->state = state;
  record->reason = reason.substr(0, kMostRecordText);
  record->ended_wall_ns = wall_ns;
  record->fills_behind.reset();  // A resumed job drains again.
}

bool stop_job(JobRecord* record, bool drain, int64_t wall_ns) {
  if (has_ended(record->state) || (drain && record->state == JobState::kDraining)) return false;
  if (drain) {
    const InPlaceFill* const fill = in_place_fill(*record);
    if (record->fills_behind || (fill != nullptr && fill->drained)) abandon_update(record, "the job was told to drain");
    record->state = JobState::kDraining;
  } else {
    end_job(record, JobState::kCanceled, "", wall_ns);
  }
  return true;
}

bool change_layout(JobRecord* record, const NextLayout& next) {
  RS_CHECK(next.processes > 0 && next.spec != Uuid(), "a layout was planned, and stored, before it is asked for");
  if (record->state != JobState::kRunning) return false;
  if (record->fills_behind) abandon_update(record, "");  // That fill is for another plan.
  record->next = next;
  if (next.update) record->failed_update.clear();
  return true;
}

bool abandon_update(JobRecord* record, std::string_view why) {
  if (!record->next || !record->next->update || record->state != JobState::kRunning) return false;
  if (!fills_beside(*record))
    for (Assignment& process : record->processes) process.incarnation = Incarnation(++record->minted);
  record->next.reset();
  record->fills_behind.reset();
  record->failed_update = why.substr(0, kMostRecordText);
  return true;
}

bool has_written_tables(const JobRecord& record) {
  return record.facts && std::ranges::contains(record.facts->sources, table::kScheme);
}

const InPlaceFill* in_place_fill(const JobRecord& record) {
  if (record.state != JobState::kRunning || !record.next || !record.next->update) return nullptr;
  const std::optional<InPlaceFill>& fill = record.next->update->in_place;
  return fill && std::ranges::count(record.processes, fill->filler, &Assignment::incarnation) > 0 ? &*fill : nullptr;
}

bool fills_beside(const JobRecord& record) {
  const InPlaceFill* const fill = in_place_fill(record);
  return fill != nullptr && !fill->has_caught_up;
}

bool pauses(const JobRecord& record) {
  return record.state == JobState::kRunning && record.next && record.loads_from == Uuid() && !fills_beside(record);
}

bool is_changing(const JobRecord& record) { return record.next || record.loads_from != Uuid(); }

std::string encode_record(const JobRecord& record) {
  RS_CHECK(!record.id.empty() && incarnations_fit(record), "each process has an incarnation that was minted for it");
  RS_CHECK(can_keep_state(record) || !record.kept, "only a failed or stopped job keeps its state");
  std::string bytes(1, record_format(record));
  JobRecord fields = record;
  StructWriter writer(&bytes);
  record_fields(record_format(record), fields, writer);
  return bytes;
}

StatusOr<JobRecord> decode_record(std::string_view bytes) {
  JobRecord record;
  ByteReader in(bytes);
  const char format = in.fixed<char>();
  StructReader reader(&in);
  record_fields(format, record, reader);
  const bool known = format == record_format(record);
  const bool whole = known && reader.ok() && in.done() && !record.id.empty() && incarnations_fit(record);
  if (whole && has_sound_sizes(record) && (can_keep_state(record) || !record.kept)) return record;
  return make_error(ErrorId::kStateDamaged, "a job record is damaged or was written by another version");
}
}  // namespace rs
