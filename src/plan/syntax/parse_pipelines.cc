// The pipelines within stages: the second inputs of `join` and `union`, the branches of `tee`, the pipelines of `also`,
// and named results.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/graph.h"
#include "operators/join_type.h"
#include "operators/planning/event_time.h"
#include "plan/syntax/parse_job.h"
#include "plan/syntax/pipeline_tree.h"

namespace rs {
namespace {
constexpr const char* kJoinExamples =
    "join json:users.jsonl on user=id, or join (csv:a.csv | where ok) on id; for the program, write exec join";
constexpr const char* kUnionExamples = "union json:old.jsonl, or union (csv:a.csv | where ok)";
constexpr const char* kTeeExample = "tee (where status >= 500 > json:errors.jsonl)";
constexpr const char* kAlsoExample = "also (csv:b.csv | count > file:b.txt)";
constexpr std::string_view kResultScheme = "result:";

// The second input is one word in parentheses, or all words before `as` or `on`.
SecondInputSpan find_second_input(std::string_view arguments) {
  StageWord word = next_stage_word(arguments, 0);
  if (join_type_of(word.text)) word = next_stage_word(arguments, word.end());
  if (word.text.starts_with('(')) return {word.begin, word.end()};
  SecondInputSpan span{word.begin, word.begin};
  for (; !word.text.empty() && word.text != "as" && word.text != "on"; word = next_stage_word(arguments, word.end()))
    span.end = word.end();
  return span;
}

// The words of a join without its second input, with single spaces between them.
std::string join_clause(std::string_view arguments, SecondInputSpan second) {
  std::string clause;
  for (StageWord word = next_stage_word(arguments, 0); !word.text.empty();
       word = next_stage_word(arguments, word.end())) {
    if (word.begin < second.begin || word.begin >= second.end)
      clause.append(clause.empty() ? "" : " ").append(word.text);
  }
  return clause;
}
}  // namespace

// Calls parse(begin, end) with the place of the stage's other pipeline, and then returns to the present one. In a job
// file, that pipeline is a one-liner within the words of the stage.
template <class Parse>
Status JobParser::nested(TokenSpan words, const StageSpec& stage, const Parse& parse) {
  const std::string arguments = stage.arguments;
  const auto outer = std::tuple(text_, path_, is_line_, input_, branch_, first_stage_);
  const size_t offset = is_line_ ? words[1].begin : 0, first = job_.stages.size();
  if (!std::exchange(is_line_, true)) text_ = arguments;
  path_ = {};
  const Status parsed = parse(offset + stage.second.begin, offset + stage.second.end);
  std::tie(text_, path_, is_line_, input_, branch_, first_stage_) = outer;
  for (StageSpec& inner : std::span(job_.stages).subspan(first)) inner.place = stage.place;
  return is_line_ ? parsed : at_word(words[1], parsed);
}

// Splits a pipeline, which may be in parentheses.
StatusOr<std::vector<Token>> JobParser::nested_words(size_t begin, size_t end) const {
  if (text_[begin] != '(') return split_words(text_.substr(0, end), begin);
  if (next_stage_word(text_.substr(0, end), begin).end() != end || end - begin < 2 || text_[end - 1] != ')')
    return fail(
        ErrorId::kJobSyntax, begin, "this parenthesis does not close at the end of its pipeline",
        "put the whole pipeline in one pair of parentheses, with a space after it; each branch has its own `| tee`");
  return split_words(text_.substr(0, end - 1), begin + 1);
}

Status JobParser::second_input(size_t begin, size_t end, StageSpec* stage) {
  const std::string subject = "the second input of a " + stage->argv[0];
  const char* const examples = stage->is_join() ? kJoinExamples : kUnionExamples;
  RS_ASSIGN_OR_RETURN(tokens, nested_words(begin, end));
  if (const auto into = std::ranges::find(tokens, Token::Kind::kInto, &Token::kind); into != tokens.end())
    return fail(ErrorId::kJobSyntax, *into, subject + " cannot have a sink",
                "put `>` and the sink at the end of the job, or write tee (> SINK)");
  RS_RETURN_IF_ERROR(further_input(tokens, begin, subject, examples));
  stage->other_input = input_;
  stage->other_branch = branch_;
  return Ok();
}

// Parses a source or a result and the stages after it, and stays in that pipeline.
Status JobParser::further_input(TokenSpan tokens, size_t begin, const std::string& subject, const char* examples) {
  const auto lacks_source = [&](size_t at) {
    return fail(ErrorId::kBadSource, at, subject + " must begin with a source", examples);
  };
  if (tokens.empty()) return lacks_source(begin + 1);
  if (tokens[0].text != "-" && tokens[0].text.find(':') == std::string::npos) return lacks_source(tokens[0].begin);
  const size_t first = job_.stages.size();
  const bool reads_result = tokens[0].text.starts_with(kResultScheme);
  if (!reads_result) {
    if (job_.inputs() == kMaxInputs)
      return fail(ErrorId::kBadStage, tokens[0], absl::StrCat("a job can have at most ", kMaxInputs, " sources"),
                  "read several files with one pattern, or write an intermediate result for a second job");
    input_ = static_cast<uint32_t>(job_.inputs());
    branch_ = 0;
    first_stage_ = first;
    job_.joined.emplace_back();
  }
  RS_RETURN_IF_ERROR(elements(tokens));
  if (!reads_result && first < job_.stages.size() && job_.stages[first].offset == tokens[0].begin)
    return lacks_source(tokens[0].begin);
  return Ok();
}

Status JobParser::add_merge(TokenSpan words, StageSpec stage) {
  if (stage.type() == VerbType::kUnion) {
    if (stage.parallel > 1 || stage.parallel_most > 0)
      return fail(ErrorId::kBadParallel, words.front(), "union has no tasks", "remove the number");
    stage.link = StageSpec::Link::kUnion;
    stage.second = {0, stage.arguments.size()};
    stage.argv.resize(1);
  } else {
    StageWord kind = next_stage_word(stage.arguments, 0);
    if (join_type_of(kind.text)) kind = next_stage_word(stage.arguments, kind.end());
    if (kind.text == "inner" || kind.text == "outer" || kind.text == "right" || kind.text == "full")
      return fail(ErrorId::kVerbUse, words.front(), absl::StrCat("join: unexpected `", std::string(kind.text), "`"),
                  "write `join`, `join left`, `join semi` or `join anti`; for a right join, swap the inputs");
    stage.link = StageSpec::Link::kJoin;
    stage.second = find_second_input(stage.arguments);
    if (stage.second.begin == stage.second.end)
      return fail(ErrorId::kVerbUse, words.front(), "join: expected the second input", kJoinExamples);
    stage.argv = {"join", join_clause(stage.arguments, stage.second)};
  }
  RS_RETURN_IF_ERROR(nested(words, stage, [&](size_t begin, size_t end) { return second_input(begin, end, &stage); }));
  job_.stages.push_back(std::move(stage));
  return Ok();
}

// Adds the tee to the present pipeline, and continues in its branch.
Status JobParser::open_branch(const Token& at, Branch branch, StageSpec tee) {
  if (job_.branches.size() == kMaxBranches)
    return fail(ErrorId::kBadStage, at, absl::StrCat("a job can have at most ", kMaxBranches, " branches"),
                "for an output for each value of a column, write > json:DIRECTORY/{COLUMN}/");
  tee.input = tee.other_input = branch.input = input_;
  tee.branch = branch_;
  tee.link = StageSpec::Link::kTee;
  job_.branches.push_back(std::move(branch));
  tee.other_branch = branch_ = static_cast<uint32_t>(job_.branches.size());
  job_.stages.push_back(std::move(tee));
  return Ok();
}

Status JobParser::add_tee(TokenSpan words, StageSpec stage) {
  if (!stage.arguments.starts_with('('))
    return fail(ErrorId::kReservedWord, words.front(), "`tee` takes a branch in parentheses",
                "write tee (> file:NAME), or use exec tee to run the program");
  if (stage.parallel > 1 || stage.parallel_most > 0)
    return fail(ErrorId::kBadParallel, words.front(), "tee has no tasks", "give the number to a stage in its branch");
  stage.second = {0, stage.arguments.size()};
  stage.argv.resize(1);
  const uint32_t outer = branch_;
  RS_RETURN_IF_ERROR(open_branch(words.front(), {}, stage));
  const Status parsed = nested(words, stage, [this](size_t begin, size_t end) { return branch(begin, end); });
  branch_ = outer;
  return parsed;
}

Status JobParser::add_also(TokenSpan words, StageSpec stage) {
  if (stage.parallel > 1 || stage.parallel_most > 0)
    return fail(ErrorId::kBadParallel, words.front(), "also has no tasks", "give the number to a stage in it");
  stage.second = {0, stage.arguments.size()};
  return nested(words, stage, [this](size_t begin, size_t end) { return also_pipeline(begin, end); });
}

Status JobParser::also_pipeline(size_t begin, size_t end) {
  RS_ASSIGN_OR_RETURN(tokens, nested_words(begin, end));
  const auto into = std::ranges::find(tokens, Token::Kind::kInto, &Token::kind);
  if (into == tokens.end())
    return fail(ErrorId::kJobSyntax, end - 1, "the pipeline of `also` must end with a sink", kAlsoExample);
  const PipelineId host{input_, branch_};
  RS_RETURN_IF_ERROR(further_input({tokens.begin(), into}, begin, "the pipeline of `also`", kAlsoExample));
  RS_RETURN_IF_ERROR(open_branch(*into, {.host = host}, linking_stage("tee")));
  return branch_sink({into + 1, tokens.end()}, into->begin);
}

Status JobParser::branch(size_t begin, size_t end) {
  RS_ASSIGN_OR_RETURN(tokens, nested_words(begin, end));
  const auto into = std::ranges::find(tokens, Token::Kind::kInto, &Token::kind);
  if (into == tokens.end()) return fail(ErrorId::kJobSyntax, end - 1, "a branch must end with a sink", kTeeExample);
  if (into != tokens.begin()) RS_RETURN_IF_ERROR(elements({tokens.begin(), into}, false));
  return branch_sink({into + 1, tokens.end()}, into->begin);
}

Status JobParser::branch_sink(TokenSpan words, size_t into) {
  if (words.size() == 1 && words[0].text.starts_with(kResultScheme))
    return define_result(words[0], words[0].text.substr(kResultScheme.size()));
  RS_RETURN_IF_ERROR(sink(words, into));
  if (own_sink().is_stdout())
    return fail(ErrorId::kBadSink, words[0], "only the last sink of a job can be standard output",
                "write this branch to a file, or exchange it with the end of the job");
  if (own_sink().path.ends_with('/') && !own_sink().is_external() && own_sink().partitions.empty())
    return fail(ErrorId::kBadSink, words[0], "a branch cannot write a file for each task",
                "name one file, or partition the output: DIRECTORY/{COLUMN}/");
  return Ok();
}

Status JobParser::define_result(const Token& word, std::string name) {
  const auto is_plain = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; };
  if (name.empty() || !std::ranges::all_of(name, is_plain))
    return fail(ErrorId::kBadSink, word, "the name of a result consists of letters, digits and `_`",
                "result:paid_orders");
  if (std::ranges::count(job_.branches, name, &Branch::name) > 0)
    return fail(ErrorId::kBadSink, word, "the job already has a result named " + name, "choose another name");
  job_.branches[branch_ - 1].kind = Branch::Kind::kResult;
  job_.branches[branch_ - 1].name = std::move(name);
  return Ok();
}

Status JobParser::name_result(const Token& name) {
  const uint32_t outer = branch_;
  RS_RETURN_IF_ERROR(open_branch(name, {}, linking_stage("tee")));
  const Status defined = define_result(name, name.text);
  branch_ = outer;
  return defined;
}

Status JobParser::read_result(TokenSpan element) {
  const std::string name = element[0].text.substr(kResultScheme.size());
  const auto result = std::ranges::find(job_.branches, name, &Branch::name);
  if (name.empty() || result == job_.branches.end()) {
    std::string known;
    for (const Branch& branch : job_.branches)
      if (branch.kind == Branch::Kind::kResult)
        absl::StrAppend(&known, known.empty() ? "use " : " or ", "result:", branch.name);
    return fail(ErrorId::kBadSource, element[0], "no earlier stage has named this result",
                known.empty() ? "name it first: ... | tee (STAGE | ... > result:NAME)" : known);
  }
  if (element.size() > 1)
    return fail(ErrorId::kBadSource, element[1], "a result has no options", "start a stage with `|`");
  input_ = result->input;
  branch_ = static_cast<uint32_t>(result - job_.branches.begin()) + 1;
  first_stage_ = 0;
  return open_branch(element[0], {.kind = Branch::Kind::kReader, .name = name}, linking_stage("tee"));
}
}  // namespace rs
