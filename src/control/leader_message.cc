#include "control/leader_message.h"

#include "base/fields.h"

namespace rs {
namespace {
constexpr char kLeaderMessageFormat = 1;
}

template <class Fields>
void fields_of(JobVersion& version, Fields& f) {
  f(version.job, version.revision, version.endpoints);
}
template <class Fields>
void fields_of(JobUpdate& update, Fields& f) {
  f(update.term, update.record, update.revision, update.endpoints);
}

std::string encode(const NodeReport& report) {
  std::string bytes = kLeaderMessageFormat + write_fields(report.jobs);
  put_varint(&bytes, report.processes.size());
  for (const ProcessReport& process : report.processes) encode_report(process, &bytes);
  return bytes;
}

// An empty home is left out, so that older releases can read the message.
std::string encode(const JobUpdate& update) {
  std::string bytes = kLeaderMessageFormat + write_fields(update);
  if (!update.home.empty()) put_string(&bytes, update.home);
  return bytes;
}

bool decode(std::string_view bytes, NodeReport* report) {
  ByteReader in(bytes);
  if (in.fixed<char>() != kLeaderMessageFormat) return false;
  StructReader reader(&in);
  reader(report->jobs);
  for (uint64_t left = in.varint(); left > 0; --left)
    if (!reader.ok() || !decode_report(&in, &report->processes.emplace_back())) return false;
  return reader.ok() && in.done();
}

bool decode(std::string_view bytes, JobUpdate* update) {
  ByteReader in(bytes);
  if (in.fixed<char>() != kLeaderMessageFormat) return false;
  StructReader reader(&in);
  reader(*update);
  update->home.clear();
  if (!reader.ok() || in.done()) return reader.ok();
  reader(update->home);
  return reader.ok() && in.done() && !update->home.empty();
}
}  // namespace rs
