// Any bytes as a script: it is refused with a caret, or it compiles to a job that parses.
#include <cstdint>

#include "base/check.h"
#include "sql/compile.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text = "CREATE TABLE t (a bigint, b text, c) FROM 'json:t'; CREATE TABLE s FROM 'json:tail:s'; " +
                           std::string(reinterpret_cast<const char*>(data), size);
  rs::sql::looks_like_sql(text);
  rs::sql::split_statements(text);
  const auto compiled = rs::sql::compile_script(text, [](rs::JobSpec*) { return rs::sql::SourceSize(); });
  RS_CHECK(!compiled.ok() || !compiled->job || rs::parse_job(compiled->line()).ok(), "the job can be parsed");
  return 0;
}
