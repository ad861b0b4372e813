#include "spark/ends/live_table.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "embedded/run_table.h"
#include "io/path.h"
#include "io/real/real.h"
#include "operators/spark_writer.h"
#include "plan/bind/inputs.h"
#include "plan/syntax/job_text.h"
#include "spark/ends/live.h"

namespace rs::spark {
namespace {
constexpr size_t kMostKeptTableBytes = size_t{16} << 20;

// The file has one line NAME=VALUE for each word, with the escapes of C in the value.
Status keep_table(const SourceTable& table, const std::string& path, io::Directory& files) {
  std::string text;
  for (const auto& [name, value] : words_of(table)) absl::StrAppend(&text, name, "=", absl::CEscape(value), "\n");
  const std::string draft = path + ".new";
  RS_RETURN_IF_ERROR(files.make(io::folder_of(path)));
  files.remove(draft).IgnoreError();
  RS_ASSIGN_OR_RETURN(file, files.open(draft, io::OpenMode::kCreateNew));
  RS_RETURN_IF_ERROR(file->append(text));
  RS_RETURN_IF_ERROR(file->fdatasync());
  RS_RETURN_IF_ERROR(files.rename(draft, path));
  return files.sync(io::folder_of(path));
}

StatusOr<SourceTable> kept_table(TableFormat format, const std::string& text, const std::string& path) {
  TableWords words;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> word = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (!absl::CUnescape(word.second, &words[word.first]))
      return make_error(ErrorId::kStateDamaged, path + " is damaged");
  }
  return recorded_table(format, words, 1);
}
}  // namespace

StatusOr<SourceTable> live_table(const EndContext& context, size_t input) {
  const JobSpec alone = input_job(context.job, input);
  RS_CHECK(records_table(alone.source), "the source is a table that is followed, or in Kafka");
  const bool is_kept = context.launch.monitored && context.options.state && !has_remote_checkpoint(context.options);
  // The name depends on the job, so that another job cannot change the checkpoint before it is refused.
  const std::string path =
      absl::StrCat(context.launch.checkpoint, "/table-", absl::Hex(hash64(one_line(context.options.job))), "-", input);
  if (is_kept) {
    const StatusOr<std::string> text = io::read_whole(path, kMostKeptTableBytes, &context.files);
    if (text.ok()) return kept_table(alone.source.format, *text, path);
    if (!absl::IsNotFound(text.status())) return text.status();
  }
  const auto clock = io::real_clock();
  const auto random = io::real_random();
  const RunWatch silent;
  ClusterEnds ends(context.options, silent, clock.get(), random.get());
  RS_ASSIGN_OR_RETURN(table, recognize_first_start({alone, {}, context.files, ends, silent, false, input}));
  if (!table.syntax.directories.empty() && table.syntax.directories != kAnyDirectories)
    return not_in_spark("taking columns from directories", "Spark reads only the files",
                        "add directories=none after the source");
  if (table.multiline == true)
    return not_in_spark("following records that span lines", "Spark reads each line alone", "use the embedded engine");
  if (is_kept) RS_RETURN_IF_ERROR(keep_table(table, path, context.files));
  return std::move(table);
}
}  // namespace rs::spark
