// From words with their places to a job: the checks that a one-liner and a job file have in common.
#pragma once
#include <span>
#include <string_view>

#include "plan/job.h"
#include "plan/syntax/words.h"

namespace rs {
using TokenSpan = std::span<const Token>;

bool is_verb(std::string_view word);  // also one of a later version
// The same for the first word of a stage, given the text after it.
bool is_verb(std::string_view word, std::string_view arguments);
bool is_assignment(const Token& word);         // NAME=VALUE
bool has_known_scheme(std::string_view word);  // It begins like a source or a sink.

class JobParser {
 public:
  // Errors point into `text`, of the file `path` if there is one. Both outlive this.
  explicit JobParser(std::string_view text, std::string_view path = {}) : text_(text), path_(path) {}
  StatusOr<JobSpec> parse();  // all of a one-liner

  // Piece by piece. A source's words each begin with its scheme; so does the one of a sink.
  Status source(TokenSpan element, std::string_view scheme);
  Status add_stage(TokenSpan words, bool forced, StageSpec stage);  // `forced`: words[0] is a program, never a verb
  Status sink(TokenSpan words, size_t into);                        // `into`: where the sink begins, if it has no words
  // Gives the rows after the stages so far a name, as `tee (> result:NAME)` does.
  Status name_result(const Token& name);
  const JobSpec& job() const { return job_; }

 private:
  Status elements(TokenSpan words, bool has_source = true);  // All that stands before `>`.
  Status first(TokenSpan element);                           // the source, or the first stage
  Status table_source(TokenSpan element, std::string_view scheme);
  Status table_sink(TokenSpan words, size_t into);
  Status table_option(const Token& word, bool of_sink);
  Status at_word(const Token& word, const Status& error) const;  // The same error, with that word as its place.
  Status add_path(const Token& word, const SourceConnector& connector);
  Status setting(const Token& word, std::span<const Setting> known, Settings* settings) const;
  Status stage(TokenSpan element);
  Status parallel(const Token& word, StageSpec* stage) const;
  Status named(TokenSpan rest, bool forced, StageSpec* stage) const;
  Status verb(TokenSpan words, StageSpec* stage) const;
  // These are defined in parse_pipelines.cc. The first three add the stage and its other pipeline to the job.
  Status add_merge(TokenSpan words, StageSpec stage);
  Status add_tee(TokenSpan words, StageSpec stage);
  Status add_also(TokenSpan words, StageSpec stage);
  template <class Parse>
  Status nested(TokenSpan words, const StageSpec& stage, const Parse& parse);
  StatusOr<std::vector<Token>> nested_words(size_t begin, size_t end) const;
  Status second_input(size_t begin, size_t end, StageSpec* stage);
  Status further_input(TokenSpan tokens, size_t begin, const std::string& subject, const char* examples);
  Status also_pipeline(size_t begin, size_t end);
  Status read_result(TokenSpan element);
  Status branch(size_t begin, size_t end);
  Status branch_sink(TokenSpan words, size_t into);
  Status define_result(const Token& word, std::string name);
  Status open_branch(const Token& at, Branch branch, StageSpec tee);
  SourceSpec& own_source() { return job_.source_of(input_); }
  SinkSpec& own_sink() { return job_.sink_of(branch_); }
  StatusOr<TokenSpan> operator_options(TokenSpan words, StageSpec* stage) const;  // Returns the words after them.
  std::string arguments(TokenSpan words) const;
  Status unknown_scheme(const Token& word, std::string_view scheme, bool source) const;
  Status fail(ErrorId id, size_t offset, std::string_view message, std::string_view next) const {
    return error_at(id, text_, offset, message, next, path_);
  }
  Status fail(ErrorId id, const Token& at, std::string_view message, std::string_view next) const {
    return fail(id, at.begin, message, next);
  }

  std::string_view text_, path_;
  bool is_line_ = false;             // `text_` is a one-liner and not a job file.
  uint32_t input_ = 0, branch_ = 0;  // The pipeline that is being parsed.
  size_t first_stage_ = 0;           // No earlier stage affects the rows of that pipeline.
  JobSpec job_;
};
}  // namespace rs
