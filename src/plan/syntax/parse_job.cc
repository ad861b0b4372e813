#include <algorithm>
#include <charconv>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/suggest.h"
#include "operators/planning/parse_verb.h"
#include "operators/registry.h"
#include "operators/weighted/temporal_filter.h"
#include "plan/bind/inputs.h"
#include "plan/syntax/parse_job.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// Whether a Python program is an operator on rows is known only once its file has been read.
bool may_yield_rows(const StageSpec& stage) {
  const auto is_script = [](const std::string& word) { return word.ends_with(".py"); };
  return (is_new_on_lines(stage) && !stage.is_tee()) || stage.framed ||
         (stage.kind == StageSpec::Kind::kProgram &&
          (stage.argv[0].find('/') != std::string::npos || std::ranges::any_of(stage.argv, is_script)));
}
}  // namespace

// A reserved word is a verb too: parse_verb refuses it, so that it is not taken for a program by accident.
bool is_verb(std::string_view word) {
  return find_verb(word) != nullptr || std::ranges::count(reserved_words(), word) > 0;
}

bool is_verb(std::string_view word, std::string_view arguments) {
  const VerbDescriptor* verb = find_verb(word);
  return verb != nullptr && verb->claims != nullptr ? verb->claims(arguments) : is_verb(word);
}

StatusOr<JobSpec> JobParser::parse() {
  is_line_ = true;
  auto tokens = split_words(text_);
  if (!tokens.ok()) return tokens.status();
  if (tokens->empty())
    return fail(ErrorId::kJobSyntax, 0, "the job is empty",
                "write SOURCE | STAGE | ... > SINK, for example 'file:a.txt | words | count'");
  const auto into =
      std::find_if(tokens->begin(), tokens->end(), [](const Token& t) { return t.kind == Token::Kind::kInto; });
  const size_t before = static_cast<size_t>(into - tokens->begin());
  const TokenSpan all = *tokens;
  if (before > 0) RS_RETURN_IF_ERROR(elements(all.first(before)));
  if (into != tokens->end()) RS_RETURN_IF_ERROR(sink(all.subspan(before + 1), into->begin));
  RS_RETURN_IF_ERROR(check_inputs(job_));
  job_.text = text_;
  return std::move(job_);
}

Status JobParser::elements(TokenSpan words, bool has_source) {
  bool is_first = has_source;
  for (size_t begin = 0; begin <= words.size();) {
    size_t end = begin;
    while (end < words.size() && words[end].kind == Token::Kind::kWord) ++end;
    const TokenSpan element = words.subspan(begin, end - begin);
    if (element.empty()) {
      const size_t at = begin < words.size() ? words[begin].begin : words.back().begin;
      const bool starts = is_first && begin < words.size();
      return fail(ErrorId::kJobSyntax, at, starts ? "nothing precedes this `|`" : "a stage is missing at this `|`",
                  starts ? "omit the `|` to read standard input" : "add a verb or a program, or remove the `|`");
    }
    for (const Token& word : element.subspan(1))
      if (word.new_line)
        return fail(ErrorId::kJobSyntax, word, "unexpected line break inside a stage",
                    "put a `|` before it, or a backslash at the end of the previous line");
    RS_RETURN_IF_ERROR(is_first ? first(element) : stage(element));
    is_first = false;
    begin = end + 1;
  }
  return Ok();
}

// 4x, or 2-16x where the job chooses.
Status JobParser::parallel(const Token& word, StageSpec* stage) const {
  const std::string_view text = word.text;
  constexpr std::string_view kDigits = "0123456789";
  if (word.quoted || text.size() < 2 || text.back() != 'x') return Ok();
  const size_t first = text.find_first_not_of(kDigits);
  if (first == 0) return Ok();
  const bool is_range =
      text[first] == '-' && first + 2 < text.size() && text.find_first_not_of(kDigits, first + 1) == text.size() - 1;
  if (first != text.size() - 1 && !is_range) return Ok();
  const auto read = [](std::string_view digits, uint32_t* tasks) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *tasks);
    return error == std::errc() && *tasks > 0 && *tasks <= kMaxParallel;
  };
  const bool fits = read(text.substr(0, first), &stage->parallel) &&
                    (!is_range || read(text.substr(first + 1, text.size() - first - 2), &stage->parallel_most));
  if (!fits)
    return fail(ErrorId::kBadParallel, word, "a stage must have 1 to " + std::to_string(kMaxParallel) + " tasks",
                "write 4x for four tasks");
  if (is_range && stage->parallel_most < stage->parallel)
    return fail(ErrorId::kBadParallel, word, "a range must start with the smaller number",
                "write 2-16x for two to sixteen tasks");
  return Ok();
}

Status JobParser::stage(TokenSpan element) {
  StageSpec stage;
  stage.text = std::string(text_.substr(element.front().begin, element.back().end - element.front().begin));
  stage.offset = element.front().begin;
  RS_RETURN_IF_ERROR(parallel(element.front(), &stage));
  if (stage.parallel > 0) {
    if (element.size() == 1)
      return fail(ErrorId::kBadStage, element.front(), "nothing follows `" + element.front().text + "`",
                  element.front().text + " VERB, or " + element.front().text + " PROGRAM");
    element = element.subspan(1);
  }
  const Token& first = element.front();
  stage.framed = first.text == "operator" && !first.quoted;
  const bool forced = stage.framed || (first.text == "exec" && !first.quoted);
  if (forced && element.size() == 1)
    return fail(ErrorId::kBadStage, first, "nothing follows `" + first.text + "`",
                first.text + " PROGRAM [ARGUMENT ...]");
  return add_stage(forced ? element.subspan(1) : element, forced, std::move(stage));
}

Status JobParser::add_stage(TokenSpan words, bool forced, StageSpec stage) {
  if (stage.framed) {
    RS_ASSIGN_OR_RETURN(program, operator_options(words, &stage));
    words = program;
  }
  if (!forced && words.size() > 1 && words[0].text == "builtin") {
    stage.builtin = true;
    words = words.subspan(1);
    if (!is_verb(words[0].text)) {
      const std::string near = near_verb(words[0].text);
      return fail(ErrorId::kBadStage, words[0], "`" + words[0].text + "` is not a verb",
                  near.empty() ? "remove `builtin` to run a program" : "did you mean " + near + "?");
    }
  }
  if (!path_.empty()) stage.place = report_of(fail(ErrorId::kBadStage, words.front(), "", "")).message;
  RS_RETURN_IF_ERROR(named(words, forced, &stage));
  RS_CHECK(!stage.argv.empty(), "a stage has a name");
  stage.input = input_;
  stage.branch = branch_;
  if (stage.type() == VerbType::kJoin || stage.type() == VerbType::kUnion) return add_merge(words, std::move(stage));
  if (stage.type() == VerbType::kTee) return add_tee(words, std::move(stage));
  if (stage.type() == VerbType::kAlso) return add_also(words, std::move(stage));
  job_.stages.push_back(std::move(stage));
  return Ok();
}

Status JobParser::named(TokenSpan rest, bool forced, StageSpec* stage) const {
  const Token& name = rest.front();
  if (name.text.empty())
    return fail(ErrorId::kBadStage, name, "the program name is empty", "specify a program, or remove the stage");
  for (const Token& word : rest) stage->argv.push_back(word.text);
  if (forced) return Ok();
  if (has_known_scheme(name.text))
    return fail(ErrorId::kJobSyntax, name, "`" + name.text + "` appears where a stage is expected",
                "put the source first, and the sink last, after `>`");
  if (is_assignment(name) && !name.quoted)
    return fail(ErrorId::kBadStage, name, "`" + name.text + "` sets a variable, which is shell syntax",
                "env " + name.text + " PROGRAM");
  return is_verb(name.text) && is_verb(name.text, arguments(rest)) ? verb(rest, stage) : Ok();
}

// What follows the verb. In a job file that is the words with spaces between them.
std::string JobParser::arguments(TokenSpan words) const {
  if (words.size() == 1) return "";
  if (words[1].typed) return words[1].text;
  if (is_line_)
    return absl::StrReplaceAll(std::string(text_.substr(words[1].begin, words.back().end - words[1].begin)),
                               {{"\\\n", "  "}});
  const std::string text =
      absl::StrJoin(words.subspan(1), " ", [](std::string* out, const Token& word) { out->append(word.text); });
  const VerbDescriptor* verb = find_verb(words[0].text);
  return verb != nullptr && verb->type == VerbType::kParse ? with_quoted_pattern(text) : text;
}

// A verb on plain lines is tried at once, so that a mistake is shown at its place. Only the plan knows the columns of
// rows, so it checks the other verbs.
Status JobParser::verb(TokenSpan words, StageSpec* stage) const {
  const Token& name = words.front();
  stage->kind = StageSpec::Kind::kVerb;
  const VerbDescriptor* verb = find_verb(name.text);
  if (verb != nullptr && verb->reads_text) read_arguments(*verb, arguments(words), !words.back().typed, stage);
  if (stage->as_typed) return Ok();
  const bool has_rows = job_.source_of(input_).format != TableFormat::kNone ||
                        std::ranges::any_of(std::span(job_.stages).subspan(first_stage_), may_yield_rows);
  if (verb != nullptr && verb->takes_columns() && (has_rows || verb->parse == nullptr))
    return verb->column_names == nullptr ? Ok() : at_word(name, verb->column_names(stage->argv).status());
  const StatusOr<ParsedVerb> parsed = parse_verb(stage->argv);
  stage->stands_in = parsed.ok() && std::holds_alternative<StandIn>(*parsed);
  if (!parsed.ok() && verb != nullptr && verb->plan_rows != nullptr && !verb->traits.stateful &&
      verb->takes_columns()) {
    RowBuilder lines;
    // Only the plan knows what now() stands for.
    if (weighted::calls_now(call_of(*stage)) || verb->plan_rows(call_of(*stage), &lines).ok()) return Ok();
  }
  return at_word(name, parsed.status());
}

Status JobParser::at_word(const Token& word, const Status& error) const {
  if (error.ok()) return error;
  const ErrorReport report = report_of(error);
  std::string next;
  for (const auto& [detail, value] : report.details)
    if (detail == "next") next = value;
  return fail(report.row->id, word, report.message, next);
}

StatusOr<JobSpec> parse_job(std::string_view line) { return JobParser(line).parse(); }

std::string near_verb(std::string_view name) { return std::string(nearest(name, verb_names())); }
}  // namespace rs
