// A job as a person wrote it: SOURCE | STAGE | ... > SINK. Values only.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/input_dates.h"
#include "base/released/revision.h"
#include "base/status.h"
#include "codecs/codec.h"
#include "connectors/connector.h"
#include "operators/join/join.h"
#include "operators/planning/time_use.h"
#include "operators/verb_type.h"
#include "plan/sample/table.h"

namespace rs {
struct SourceSpec : SourceAddress {
  // csv: and json: read any source as a table.
  TableFormat format = TableFormat::kNone;
  TableWords options = {};
  std::optional<SourceTable> table = {};  // Whoever plans the job sets it first (plan/sample/recognize.h).
  const Codec* codec = nullptr;           // The binary format that the job names, if any. `format` is then kJson.
  InputDates dates = {};                  // Whoever starts a job sets them (plan/bind/dates.h).
  bool samples_types = false;             // Recognizing the table also infers the types of its columns, as SQL needs.
  bool is_container() const { return codec != nullptr && !connector().has_messages; }
};

struct SinkSpec : SinkAddress {
  bool csv = false;
  TableWords options = {};
  bool json = false;             // Each row is written as one JSON object.
  const Codec* codec = nullptr;  // The binary format that the job names, if any. `json` is then true.
  bool is_container() const { return codec != nullptr && !connector().has_messages; }
  bool is_table() const { return csv || json; }
};

struct JobQuery;
struct LookupTable;
struct StageOrigin;

// The values of `operator --event-time COLUMN --delay D --idle D`, as typed. Those that were not given are empty.
struct OperatorTime {
  std::string column = {}, delay = {}, idle = {};
  StatusOr<TimeOptions> options() const;
  std::vector<std::string> words() const;
};

struct StageSpec {
  enum class Kind { kVerb, kProgram };
  Kind kind = Kind::kProgram;
  std::vector<std::string> argv;  // the verb or program first, never empty; "exec" is taken off
  bool stands_in = false;         // a verb whose program does it: runs with LC_ALL=C, and the plan says so
  uint32_t parallel = 0;          // 0: as many as the machine has cores
  uint32_t parallel_most =
      0;                    // of a range, which begins at `parallel`: the job may grow to that; 0: it says one number
  bool by_default = false;  // `parallel` is what fix_parallelism gave it
  std::string reads;        // names what else it reads, by its content: part of the state's identity
  std::string text;         // as written, for messages
  std::string name;         // of a job file; it stands for the stage in the state's identity
  bool framed =
      false;  // The program is an operator (docs/internals/formats/operator.md). `argv` lacks the word "operator".
  bool rows = false;  // The operator reads and writes each row as one JSON object. `argv` lacks the word "--rows".
  // What follows a verb that reads its stage as typed. It is empty if `argv` alone says what the stage means.
  std::string arguments = {};
  bool as_typed = false;  // No release accepts this spelling, and `argv` is the verb and `arguments`.
  std::shared_ptr<const LookupTable> table = {};  // Of `lookup`, once it has been read (plan/bind/lookup_tables.h).
  std::vector<std::string> program_argv = {};     // What a release would have run instead of this verb, if anything.
  bool builtin = false;    // The word `builtin` asked for the verb, even if a program has its name.
  std::string place = {};  // In a job file: "PATH:LINE:COLUMN: ", for the messages of the planner.
  size_t offset = 0;       // Of `text` in JobSpec::text.
  OperatorTime time = {};
  // The pipeline in which it stands: that of an input (JobSpec::source_of), or a branch of it (JobSpec::branches).
  uint32_t input = 0, branch = 0;
  // How it is linked to another pipeline. A join and a union take that one's rows, and a tee begins it.
  enum class Link : uint8_t { kNone, kJoin, kUnion, kTee };
  Link link = Link::kNone;
  uint32_t other_input = 0, other_branch = 0;
  SecondInputSpan second = {};  // The place of that pipeline in `arguments`. `argv` lacks it.
  // It is set if the stage was compiled from SQL (plan/query.h). `text` then describes it in the words of the query.
  std::shared_ptr<const StageOrigin> origin = {};
  // Such a stage is planned from these, and its words are only printed (plan/syntax/compiled_stage.h).
  std::shared_ptr<const Operands> operands = {};
  bool is_join() const { return link == Link::kJoin; }
  bool is_tee() const { return link == Link::kTee; }
  bool has_second_input() const { return link == Link::kJoin || link == Link::kUnion; }
  std::optional<VerbType> type() const;  // Of its verb, even if a program stands in for that. Empty for a program.
};

struct PipelineId {
  uint32_t input = 0, branch = 0;  // See StageSpec.
};

// A pipeline that begins at a tee. Branches are numbered from 1, and 0 stands for the pipeline of an input.
struct Branch {
  enum class Kind : uint8_t {
    kSink,    // It ends in `sink`.
    kResult,  // It ends in `result:NAME`.
    kReader,  // It begins with `result:NAME`. Its tee was not typed, and stands at the end of that result's branch.
  };
  Kind kind = Kind::kSink;
  uint32_t input = 0;  // The input from whose pipeline it descends.
  SinkSpec sink = {};
  std::string name = {};  // Of the result.
  // `also (SOURCE | STAGE | ... > SINK)` is an input or a reader with those stages, and then an untyped tee to a branch
  // without stages. No stage follows that tee. Only such a branch has a host: the pipeline in which `also` was written.
  std::optional<PipelineId> host = {};
};
constexpr size_t kMaxBranches = 256;

struct JobSpec {
  SourceSpec source;
  // The stages of a second input stand right before its join or union, and those of a branch right after its tee.
  // Without stages, the source is copied.
  std::vector<StageSpec> stages;
  SinkSpec sink;
  JobRevision revision = {};   // It is an earlier one if the job began earlier, or if older nodes must run it.
  bool reads_results = false;  // The source holds the results of an aggregate, so `top N` ranks by their last column.
  std::string text = {};       // The one-liner, for the carets of errors. It is empty for a job file.
  std::vector<std::string> notes = {};  // Warnings about how the text was understood.
  std::vector<SourceSpec> joined = {};  // The sources of its joins and unions, in the order of the text.
  bool describes_outputs = false;       // Its plan gets `outputs` (plan/bind/stage_output.h). The tasks are the same.
  std::vector<Branch> branches = {};
  std::shared_ptr<const JobQuery> query = {};  // Set if all or a part of the job was compiled from SQL.

  const Rules& rules() const { return rules_of(revision); }
  size_t inputs() const { return 1 + joined.size(); }
  const SourceSpec& source_of(size_t input) const { return input == 0 ? source : joined[input - 1]; }
  SourceSpec& source_of(size_t input) { return input == 0 ? source : joined[input - 1]; }
  // Pipelines are numbered too: first those of the inputs, and then the branches.
  size_t pipelines() const { return inputs() + branches.size(); }
  size_t pipeline(uint32_t input, uint32_t branch) const { return branch == 0 ? input : inputs() + branch - 1; }
  size_t pipeline_of(const StageSpec& stage) const { return pipeline(stage.input, stage.branch); }
  size_t other_pipeline(const StageSpec& stage) const { return pipeline(stage.other_input, stage.other_branch); }
  // Sinks go by the numbers of their branches. The job's last sink has the number 0, and comes last in this list.
  std::vector<uint32_t> sinks() const;
  bool sends_requests() const;  // Some sink delivers its rows at least once, and not exactly once.
  const SinkSpec& sink_of(uint32_t branch) const { return branch == 0 ? sink : branches[branch - 1].sink; }
  SinkSpec& sink_of(uint32_t branch) { return branch == 0 ? sink : branches[branch - 1].sink; }
  bool any_sink(const std::function<bool(const SinkSpec&)>& matches) const;
  bool has_tee_or_union() const;
  // True for the tee that ends the pipeline of an `also`.
  bool ends_also(const StageSpec& stage) const { return stage.is_tee() && branches[stage.other_branch - 1].host; }
  // Each of these is true if it holds for any input.
  bool unbounded() const;
  bool reads_stdin() const;
  bool reads_cluster() const;
};

constexpr uint32_t kMaxParallel = 1024;  // a task needs a key group of its own

// Parses a one-liner. Errors are RS1010-1019 with the column (1-based, in characters) and a caret picture in
// the detail "where", and a hint in "next".
StatusOr<JobSpec> parse_job(std::string_view line);

// True if the job has a stage, a source or a sink that the releases before rows do not understand.
bool needs_rows(const JobSpec& job);

// True if the job has a source, an option or a sink that came with Rules::has_weights.
bool uses_changes(const JobSpec& job);

// A few verbs have names that earlier releases did not reserve. Turns each such stage into a program if `in_path` is
// true for its name, and adds a note. The client calls this once; one_line() then writes `exec` before the program.
void prefer_programs(JobSpec* job, const std::function<bool(const std::string& name)>& in_path);

// What follows the task count and `exec` or `operator` when a stage is written down: in a one-liner, and in a job file.
std::string stage_line(const StageSpec& stage);
std::vector<std::string> stage_words(const StageSpec& stage);

// The verb that `name`, which is none, was perhaps meant to be; "" if none is near. For the hint of an error.
std::string near_verb(std::string_view name);
}  // namespace rs
