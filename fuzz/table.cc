// Any bytes as a table, packed or not: it is refused, or its rows go through the verbs of tables without a crash.
#include <cstdint>

#include "base/check.h"
#include "codecs/packed_file.h"
#include "engine/source/source_pipeline.h"
#include "format/file_view.h"
#include "format/table/record_view.h"
#include "plan/plan.h"
#include "plan/sample/ends.h"
#include "plan/sample/recognize.h"

namespace {
constexpr const char* kJobs[] = {"csv:- | by 1 | where 2<5 | select 2,1 > csv:-",
                                 "csv:- ragged=true | by a,1 | sum 2",
                                 "csv:- comment=# escape=backslash | identity > csv:- separator=tab",
                                 "csv:stream:s | count",
                                 "csv:- separator=space | by 2 | count",
                                 "json:- comment=# | count",
                                 "json:stream:s > json:-",
                                 "json:- > csv:-",
                                 "json:- | by json:.a.b,json:.c | where json:.d[0]!=x | max json:.a"};

struct Discard : rs::ChunkSink {
  void made(size_t, rs::Chunk) override {}
};

void try_job(const char* line, rs::TableSample sample, bool former) {
  rs::JobSpec job = rs::parse_job(line).value();
  job.revision.former_tables = former;
  if (former && rs::needs_rows(job)) return;
  if (rs::is_live(job.source)) sample = rs::live_sample(std::move(sample));
  const auto table = rs::recognize_table(job, 1, [&](size_t) { return sample; });
  if (!table.ok()) return;
  RS_CHECK(rs::table_of(table->format, rs::words_of(*table)).ok(), "a node can read what was recognized");
  job.source.table = *table;
  const auto plan = rs::plan_job(job, {}, {.quarantine = "/refused"});
  if (!plan.ok()) return;
  rs::RecordScanner(table->files[0]).rewrite(sample.text);
  Discard chunks;
  rs::SourcePipeline pipeline(plan->segments[0], plan->segments[0].tasks[0], &chunks);
  pipeline.begin(rs::Epoch(1), {}, "in");
  pipeline.lines(0, 0, sample.text + "\n").IgnoreError();
  pipeline.end_split();
}
}  // namespace

// The first byte chooses the job and its rules, because planning a job takes longer than reading a short table.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const auto text =
      rs::as_text(std::make_unique<rs::RewoundFile>(nullptr, std::string(data + 1, data + size), true), "in");
  const auto sample = rs::take_sample(*text, "in", 8192);
  if (sample.ok()) try_job(kJobs[data[0] / 2 % std::size(kJobs)], *sample, data[0] % 2 == 1);
  return 0;
}
