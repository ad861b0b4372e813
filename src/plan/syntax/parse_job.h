// From words with their places to a job: the checks that a one-liner and a job file have in common.
#pragma once
#include <span>
#include <string_view>

#include "plan/job.h"
#include "plan/syntax/words.h"

namespace rs {
using TokenSpan = std::span<const Token>;

bool is_verb(std::string_view word);           // also one of a later version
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
  const JobSpec& job() const { return job_; }

 private:
  Status elements(TokenSpan words);  // all that stands before `>`
  Status first(TokenSpan element);   // the source, or the first stage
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
  Status join(TokenSpan words, StageSpec* stage);  // Adds the second input and its stages to the job.
  Status second_input(size_t begin, size_t end);   // Parses these bytes of the text as all of this parser's job.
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
  bool is_line_ = false;      // `text_` is a one-liner and not a job file.
  size_t inputs_before_ = 0;  // Those of the enclosing pipelines, if this one is the second input of a join.
  JobSpec job_;
};
}  // namespace rs
