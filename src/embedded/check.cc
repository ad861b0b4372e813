#include "embedded/check.h"

#include "base/check.h"
#include "base/error.h"
#include "connectors/table/table.h"

namespace rs {
namespace {
Status needs_state(std::string_view why, const char* next = "add --state NAME") {
  return make_error(ErrorId::kNeedsState, why, {{"next", next}});
}

Status check_without_state(const RunOptions& options) {
  if (options.job.unbounded() && options.job.any_sink(&SinkSpec::is_local_file))
    return needs_state(
        "writing an unbounded input to a file requires --state, because the output is committed incrementally");
  for (size_t input = 0; input < options.job.inputs(); ++input)
    if (const SourceSpec& source = options.job.source_of(input); table::is_written(source))
      return needs_state("the table " + source.paths.at(0).text +
                         " has no source, so it needs --state to keep its rows");
  if (options.fresh) return needs_state("--fresh requires --state", "omit --fresh, or add --state NAME");
  if (options.stdin_resend) return needs_state("--stdin=resend requires --state", "omit --stdin, or add --state NAME");
  return Ok();
}

Status check_with_state(const RunOptions& options, bool stdin_is_file) {
  if (options.job.sink.is_stdout())
    return make_error(ErrorId::kStateStdout,
                      "--state guarantees exactly-once output, which is not possible on standard output",
                      {{"next", options.query.empty() ? "end the job with '... > file:PATH', or omit --state"
                                                      : "write COPY (...) TO 'PATH', or omit --state"}});
  const bool reads_stdin = options.job.reads_stdin();
  if (options.stdin_resend && !reads_stdin)
    return make_error(ErrorId::kOptionClash, "--stdin=resend was given, but the job does not read standard input",
                      {{"next", "omit --stdin, or omit the source"}});
  if (reads_stdin && !stdin_is_file && !options.stdin_resend)
    return make_error(
        ErrorId::kStateStdin,
        "--state cannot reread standard input from the beginning: it is a pipe or a partly read file",
        {{"next", "read a regular file with file:PATH, or add --stdin=resend if every run receives the same bytes"}});
  return Ok();
}
}  // namespace

Status check_run(const RunOptions& options, bool stdin_is_file) {
  RS_CHECK(options.rate >= 0, "a rate is not negative");
  RS_CHECK(options.grace_ms >= 0, "a time is not negative");
  return options.state ? check_with_state(options, stdin_is_file) : check_without_state(options);
}
}  // namespace rs
