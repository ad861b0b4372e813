#include "plan/stored/identity.h"

#include <algorithm>
#include <charconv>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/kafka/schemas/settings.h"
#include "io/path.h"
#include "operators/over/over.h"
#include "operators/registry.h"

namespace rs {
namespace {
constexpr std::string_view kHead = "rainstorm-job 1";
constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%+,-./:=@_^*?[]|<>$";

bool is_bare(std::string_view word) { return !word.empty() && word.find_first_not_of(kBare) == std::string_view::npos; }

// A field of a line: bare where that is clear, else in " " with \" \\ and \xNN, so that any bytes stay on one line.
std::string encode(std::string_view word) {
  if (is_bare(word)) return std::string(word);
  constexpr char kHex[] = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < ' ' || byte == 0x7f) {
      out += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    } else {
      out += c;
    }
  }
  return out + "\"";
}

// Reads one escape at rest[0] == '\\'; answers its length, 0 if it is none.
size_t decode_escape(std::string_view rest, std::string* out) {
  if (rest.size() >= 2 && (rest[1] == '"' || rest[1] == '\\')) return *out += rest[1], 2;
  if (rest.size() < 4 || rest[1] != 'x') return 0;
  uint8_t byte = 0;
  const auto read = std::from_chars(rest.data() + 2, rest.data() + 4, byte, 16);
  if (read.ec != std::errc() || read.ptr != rest.data() + 4) return 0;
  return *out += static_cast<char>(byte), 4;
}

// Takes the fields of one line apart; false if they are not what encode() writes.
bool decode(std::string_view line, std::vector<std::string>* fields) {
  while (!line.empty()) {
    std::string word;
    if (line[0] != '"') {
      word = std::string(line.substr(0, line.find(' ')));
      if (!is_bare(word)) return false;
      line.remove_prefix(word.size());
    } else {
      for (line.remove_prefix(1); !line.empty() && line[0] != '"';) {
        size_t length = 1;
        if (line[0] == '\\')
          length = decode_escape(line, &word);
        else
          word += line[0];
        if (length == 0) return false;
        line.remove_prefix(length);
      }
      if (line.empty()) return false;
      line.remove_prefix(1);
    }
    if (line == " " || (!line.empty() && line[0] != ' ')) return false;
    if (!line.empty()) line.remove_prefix(1);
    fields->push_back(std::move(word));
  }
  return true;
}

std::string_view kind_name(const StageIdentity& stage) {
  if (stage.framed) return stage.rows ? "row-operator" : "operator";
  return stage.kind == StageSpec::Kind::kVerb ? "verb" : "program";
}

// stage[@INPUT][/BRANCH][+OTHER_BRANCH]
std::string stage_word(const StageIdentity& stage) {
  const auto part = [](char sign, uint32_t number) { return number == 0 ? "" : sign + std::to_string(number); };
  return "stage" + part('@', stage.input) + part('/', stage.branch) + part('+', stage.other_branch);
}

bool read_stage_word(const std::string& word, const JobIdentity& job, StageIdentity* stage) {
  for (const auto& [sign, number] : {std::pair('@', &stage->input), {'/', &stage->branch}, {'+', &stage->other_branch}})
    if (const size_t at = word.find(sign); at != word.npos)
      std::from_chars(&word[at] + 1, word.data() + word.size(), *number);
  return word == stage_word(*stage) && stage->input <= std::ranges::count(job.sources, "join") &&
         std::max(stage->branch, stage->other_branch) <= job.branches.size();
}

std::string line_of(const StageIdentity& stage) {
  std::string line = stage_word(stage) + " " + encode(stage.name) + " " + std::string(kind_name(stage)) + " " +
                     std::to_string(stage.parallel) + "x key " + encode(stage.key) + " run";
  for (const std::string& word : stage.argv) line += " " + encode(word);
  return line;
}

std::vector<std::string> lines_of(const JobIdentity& job) {
  std::vector<std::string> lines;
  for (const std::string& source : job.sources) lines.push_back("source " + encode(source));
  for (const std::string& branch : job.branches) lines.push_back("branch " + encode(branch));
  for (const StageIdentity& stage : job.stages) lines.push_back(line_of(stage));
  lines.push_back("sink " + encode(job.sink));
  return lines;
}

// stage NAME verb|program|operator|row-operator Nx key KEY run WORD...
bool read_stage(const std::vector<std::string>& fields, StageIdentity* stage) {
  constexpr size_t kFixed = 7;
  if (fields.size() <= kFixed || fields[4] != "key" || fields[6] != "run") return false;
  stage->rows = fields[2] == "row-operator";
  stage->framed = stage->rows || fields[2] == "operator";
  if (fields[2] != "verb" && fields[2] != "program" && !stage->framed) return false;
  const std::string& count = fields[3];
  const auto read = std::from_chars(count.data(), count.data() + count.size(), stage->parallel);
  if (read.ec != std::errc() || read.ptr + 1 != count.data() + count.size() || count.back() != 'x') return false;
  stage->name = fields[1];
  stage->kind = fields[2] == "verb" ? StageSpec::Kind::kVerb : StageSpec::Kind::kProgram;
  stage->key = fields[5];
  stage->argv.assign(fields.begin() + kFixed, fields.end());
  return true;
}

// Sources, branches, stages, one sink, in this order.
bool read_line(const std::vector<std::string>& fields, JobIdentity* job) {
  if (fields.size() < 2 || !job->sink.empty()) return false;
  if (StageIdentity stage; read_stage_word(fields[0], *job, &stage)) {
    if (!read_stage(fields, &stage)) return false;
    job->stages.push_back(std::move(stage));
    return true;
  }
  if (fields.size() != 2 || fields[1].empty()) return false;
  if ((fields[0] == "branch" || (fields[0] == "source" && job->branches.empty())) && job->stages.empty()) {
    (fields[0] == "source" ? job->sources : job->branches).push_back(fields[1]);
    return true;
  }
  if (fields[0] != "sink") return false;
  job->sink = fields[1];
  return true;
}

std::string settings_text(const Settings& settings) {
  std::string text;
  for (const auto& [name, value] : settings)
    if (name != kPinnedSchema) text.append(" ").append(name).append("=").append(value);
  return text;
}

std::string table_text(TableFormat format, const TableWords& options) {
  return (format == TableFormat::kCsv ? "as csv" : "as json") + settings_text(options);
}

void add_source(const SourceSpec& source, std::string_view working_directory, std::vector<std::string>* lines) {
  const std::string scheme = source.scheme + ":";
  const std::string glob = source.unbounded() ? "tail-glob:" : "glob:";
  for (const PathPattern& path : source.paths)
    lines->push_back((path.glob ? glob : scheme) +
                     (source.on_cluster() ? path.text : io::absolute_path(path.text, working_directory)));
  if (!source.settings.empty()) lines->push_back("with" + settings_text(source.settings));
  if (source.paths.empty()) lines->push_back(scheme);
  if (source.codec != nullptr)  // The number is the version of the text that stands for its rows.
    lines->push_back("as " + std::string(source.codec->name) + " 1");
  else if (source.format != TableFormat::kNone)
    lines->push_back(table_text(source.format, source.options));
}

std::string sink_id(const SinkSpec& sink, std::string_view working_directory) {
  RS_CHECK(sink.is_stdout() == sink.path.empty(), "all sinks but stdout have a name");
  const std::string place = sink.scheme + ":" +
                            (sink.is_local_file() ? io::absolute_path(sink.path, working_directory) : sink.path) +
                            (sink.partitions.empty() ? "" : "/" + sink.partitions) + settings_text(sink.settings);
  // The options of a Parquet sink apply only to files that are not written yet, so they may change between starts.
  if (sink.codec != nullptr) return "as " + std::string(sink.codec->name) + " " + place;
  return sink.is_table() ? table_text(sink.csv ? TableFormat::kCsv : TableFormat::kJson, sink.options) + " " + place
                         : place;
}

std::string program_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string joined(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
  return text;
}

// `by` and `words` make a key, the stateless verbs keep it; aggregates and programs write new lines.
std::string key_behind(const StageSpec& stage, const std::string& before) {
  const bool built_in = stage.kind == StageSpec::Kind::kVerb && !stage.stands_in;
  const VerbDescriptor* verb = built_in ? find_verb(stage.argv[0]) : nullptr;
  if (verb == nullptr || verb->traits.keys == KeyEffect::kDrops || over_verb_of(stage.argv) != nullptr) return "line";
  return verb->traits.keys == KeyEffect::kKeeps ? before : joined(stage.argv);
}

// The longest common subsequence keeps what both have; the tables are as small as jobs are.
std::vector<std::string> compare(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  std::vector<std::vector<size_t>> common(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = a.size(); i-- > 0;)
    for (size_t j = b.size(); j-- > 0;)
      common[i][j] = a[i] == b[j] ? common[i + 1][j + 1] + 1 : std::max(common[i + 1][j], common[i][j + 1]);
  std::vector<std::string> lines;
  for (size_t i = 0, j = 0; i < a.size() || j < b.size();) {
    if (i < a.size() && j < b.size() && a[i] == b[j])
      ++i, ++j;
    else if (j == b.size() || (i < a.size() && common[i + 1][j] >= common[i][j + 1]))
      lines.push_back("- " + a[i++]);
    else
      lines.push_back("+ " + b[j++]);
  }
  return lines;
}
}  // namespace

bool StageIdentity::operator==(const StageIdentity& other) const { return line_of(*this) == line_of(other); }

std::string JobIdentity::text() const {
  std::string text = std::string(kHead) + "\n";
  for (const std::string& line : lines_of(*this)) text += line + "\n";
  return text;
}

uint64_t JobIdentity::hash() const { return hash64(text()); }

void fix_parallelism(const JobIdentity* recorded, uint32_t default_parallel, JobSpec* job) {
  RS_CHECK(default_parallel > 0, "a machine has a core");
  for (size_t i = 0; i < job->stages.size(); ++i) {
    uint32_t& parallel = job->stages[i].parallel;
    if (parallel > 0) continue;
    job->stages[i].by_default = true;
    const bool known = recorded != nullptr && i < recorded->stages.size();
    const bool has_tasks = job->stages[i].link == StageSpec::Link::kNone || job->stages[i].is_join();
    parallel = known ? recorded->stages[i].parallel : has_tasks ? default_parallel : 1;
  }
}

// A reader of a result is identified by the pipeline that it joins, or by the end of its `also`.
std::vector<std::string> branch_ids(const JobSpec& job, std::string_view working_directory) {
  std::vector<std::string> ids;
  for (const Branch& branch : job.branches)
    ids.push_back(branch.kind == Branch::Kind::kSink ? sink_id(branch.sink, working_directory)
                                                     : "result:" + branch.name);
  for (auto stage = job.stages.rbegin(); stage != job.stages.rend(); ++stage) {
    if (job.ends_also(*stage) && stage->branch != 0) ids[stage->branch - 1] += " for " + ids[stage->other_branch - 1];
    if (stage->has_second_input() && stage->other_branch != 0)
      ids[stage->other_branch - 1] +=
          " for " + (stage->branch == 0 ? "input " + std::to_string(stage->input) : ids[stage->branch - 1]);
  }
  for (auto id = ids.begin(); id != ids.end(); ++id)
    while (std::find(ids.begin(), id, *id) != id) *id += " again";
  return ids;
}

bool is_sink_branch(std::string_view id) { return !id.starts_with("result:"); }

JobIdentity identity_of(const JobSpec& job, std::string_view working_directory) {
  JobIdentity identity;
  add_source(job.source, working_directory, &identity.sources);
  for (const SourceSpec& source : job.joined) {
    identity.sources.emplace_back("join");
    add_source(source, working_directory, &identity.sources);
  }

  std::vector<std::string> keys(job.pipelines(), "line");
  for (const StageSpec& stage : job.stages) {
    RS_CHECK(stage.parallel > 0 && !stage.argv.empty(), "a stage whose parallelism is fixed");
    StageIdentity id;
    id.name = std::to_string(identity.stages.size() + 1) + "-" + program_name(stage.argv[0]);
    if (!stage.name.empty()) id.name = stage.name;
    id.kind = stage.kind;
    id.framed = stage.framed;
    id.rows = stage.rows;
    id.parallel = stage.parallel;
    id.input = stage.input;
    id.branch = stage.branch;
    id.other_branch = stage.other_branch;
    id.is_compiled = stage.origin != nullptr || stage.operands != nullptr;
    id.operands = stage.operands;
    std::string& key = keys[job.pipeline_of(stage)];
    id.key = key;
    id.argv = stage.argv;
    if (!stage.reads.empty()) id.argv.push_back(stage.reads);
    identity.stages.push_back(std::move(id));
    key = key_behind(stage, key);
    if (stage.is_tee()) keys[job.other_pipeline(stage)] = key;
  }
  identity.sink = sink_id(job.sink, working_directory);
  identity.branches = branch_ids(job, working_directory);
  return identity;
}

StatusOr<JobIdentity> parse_identity(std::string_view text) {
  JobIdentity job;
  size_t number = 0;
  while (!text.empty()) {
    ++number;
    const size_t end = text.find('\n');
    std::vector<std::string> fields;
    const std::string_view line = text.substr(0, end);
    const bool good = end != std::string_view::npos &&
                      (number == 1 ? line == kHead : decode(line, &fields) && read_line(fields, &job));
    if (!good)
      return make_error(ErrorId::kIdentityDamaged, "could not read the job record of this state",
                        {{"where", "line " + std::to_string(number)}});
    text.remove_prefix(end + 1);
  }
  if (job.sink.empty() || job.sources.empty())
    return make_error(ErrorId::kIdentityDamaged, "the job record of this state is incomplete");
  return job;
}

std::vector<std::string> difference(const JobIdentity& recorded, const JobIdentity& now) {
  return compare(lines_of(recorded), lines_of(now));
}

bool has_other_parallelism(const JobIdentity& recorded, const JobIdentity& now) {
  JobIdentity same = now;
  for (size_t i = 0; i < std::min(recorded.stages.size(), now.stages.size()); ++i)
    same.stages[i].parallel = recorded.stages[i].parallel;
  return same == recorded && now != recorded;
}

Status check_same_job(const JobIdentity& recorded, const JobIdentity& now) {
  const std::vector<std::string> lines = difference(recorded, now);
  if (lines.empty()) return Ok();
  std::string changed;
  for (const std::string& line : lines) changed += (changed.empty() ? "" : "\n") + line;
  return make_error(ErrorId::kJobChanged, "this state belongs to another job",
                    {{"changed", changed},
                     {"next",
                      "run the original job to resume it, add --update to continue with the new job, choose another "
                      "--state and output, or discard the state and its output with --fresh"}});
}

Status update_refused(const std::string& why) {
  return make_error(
      ErrorId::kUpdateRefused, why,
      {{"next", "leave that part of the job as it is, or start the new job separately with a new output"}});
}
}  // namespace rs
