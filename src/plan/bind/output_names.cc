#include "plan/bind/output_names.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "format/packer.h"

namespace rs {
namespace {
struct BinaryExtension {
  enum Kind { kCompressed, kTable, kOther };
  const char* extension;
  const char* format;
  Kind kind = kCompressed;
};

// Extensions that text files have too, such as .db, .dat and .br, are not listed.
constexpr BinaryExtension kBinaryExtensions[] = {
    {".gz", "gzip"},
    {".zst", "zstd"},
    {".gzip", "gzip"},
    {".zstd", "zstd"},
    {".bz2", "bzip2"},
    {".xz", "xz"},
    {".lzma", "LZMA"},
    {".lz4", "LZ4"},
    {".lzo", "LZO"},
    {".snappy", "Snappy"},
    {".zip", "a zip archive"},
    {".7z", "a 7z archive"},
    {".rar", "a rar archive"},
    {".tar", "a tar archive"},
    {".tgz", "a tar archive"},
    {".tbz2", "a tar archive"},
    {".txz", "a tar archive"},
    {".parquet", "Parquet", BinaryExtension::kTable},
    {".avro", "Avro", BinaryExtension::kTable},
    {".orc", "ORC", BinaryExtension::kTable},
    {".arrow", "Arrow", BinaryExtension::kTable},
    {".feather", "Arrow", BinaryExtension::kTable},
    {".xlsx", "an Excel workbook", BinaryExtension::kTable},
    {".xlsm", "an Excel workbook", BinaryExtension::kTable},
    {".xlsb", "an Excel workbook", BinaryExtension::kTable},
    {".xls", "an Excel workbook", BinaryExtension::kTable},
    {".ods", "an OpenDocument spreadsheet", BinaryExtension::kTable},
    {".sqlite", "an SQLite database", BinaryExtension::kTable},
    {".sqlite3", "an SQLite database", BinaryExtension::kTable},
    {".duckdb", "a DuckDB database", BinaryExtension::kTable},
    {".docx", "a Word document", BinaryExtension::kOther},
    {".pdf", "PDF", BinaryExtension::kOther},
};

// Removes the extension from *name if it is that of a binary format.
const BinaryExtension* take_binary_extension(std::string* name) {
  for (const BinaryExtension& known : kBinaryExtensions) {
    if (!absl::EndsWithIgnoreCase(*name, known.extension)) continue;
    name->resize(name->rfind('.'));
    return &known;
  }
  return nullptr;
}

std::string_view without_final_slash(std::string_view path) {
  return path.substr(0, path.size() - path.ends_with('/'));
}

std::string last_name(std::string_view path) {
  path = without_final_slash(path);
  return std::string(path.substr(path.rfind('/') + 1));
}

bool names_files(const SinkSpec& sink) {
  return sink.is_local_file() || sink.scheme == "hydfs" || sink.scheme == "s3" || sink.scheme == "hdfs";
}

// A snapshot may continue in another directory, so only the last part of the path is compared.
bool was_written(const SinkSpec& sink, const Graph& earlier) {
  return std::ranges::any_of(earlier.tasks, [&](const TaskSpec& task) {
    const bool is_part = sink.path.ends_with('/') && task.sink && task.sink->path.starts_with(sink.path);
    return is_part || (task.sink && last_name(task.sink->path) == last_name(sink.path));
  });
}

std::string advice_on_name(const SinkSpec& sink, const BinaryExtension& found) {
  const std::string name = last_name(sink.path);
  std::string stem = name;
  while (take_binary_extension(&stem) != nullptr) continue;
  if (sink.is_container())
    return absl::StrCat("name the file ", quote_word(stem + "." + std::string(sink.codec->name)),
                        found.kind == BinaryExtension::kCompressed ? "; this format compresses its own data" : "");
  if (found.kind == BinaryExtension::kCompressed)
    return absl::StrCat("name the file ", quote_word(stem + ".gz"), " or ", quote_word(stem + ".zst"));
  const char* const text = sink.json ? ".jsonl" : sink.csv || found.kind == BinaryExtension::kTable ? ".csv" : ".txt";
  std::string advice = "name the file " + quote_word(stem.ends_with(text) ? stem : stem + text);
  if (sink.is_local_file() && std::ranges::count(all_codecs(), found.extension + 1, &Codec::name) > 0)
    absl::StrAppend(&advice, ", or write ", found.format, " with the sink ", found.extension + 1, ":",
                    quote_word(stem + found.extension));
  return advice;
}

Status check_extension(const SinkSpec& sink) {
  std::string stem = last_name(sink.path);
  if (output_packing(sink) != Packing::kNone) take_binary_extension(&stem);
  const BinaryExtension* const found = take_binary_extension(&stem);
  if (found == nullptr || (sink.is_container() && sink.codec->name == found->extension + 1)) return Ok();
  return make_error(
      ErrorId::kBadSink,
      absl::StrCat("the name ", quote_word(last_name(sink.path)), " stands for ", found->format,
                   ", but this sink writes ", sink.is_container() ? std::string(sink.codec->title) : "text"),
      {{"next", advice_on_name(sink, *found)}});
}
}  // namespace

Packing output_packing(const SinkSpec& sink, const Rules& rules) {
  if (!rules.compresses_by_name || !names_files(sink) || sink.is_container()) return Packing::kNone;
  const Packing of_partition = packing_of_name(without_final_slash(sink.partitions));
  return of_partition != Packing::kNone ? of_partition : packing_of_name(without_final_slash(sink.path));
}

bool has_packed_output(const JobSpec& job) {
  return job.any_sink([](const SinkSpec& sink) { return output_packing(sink) != Packing::kNone; });
}

Status check_output_name(const SinkSpec& sink, const Graph* earlier) {
  if (!names_files(sink) || (earlier != nullptr && was_written(sink, *earlier))) return Ok();
  const bool is_one_file = sink.partitions.empty() && !sink.path.ends_with('/');
  if (is_one_file) RS_RETURN_IF_ERROR(check_extension(sink));
  const Packing packing = output_packing(sink);
  if (packing == Packing::kNone) return Ok();
  const std::string name = quote_word(last_name(sink.path)), extension(extension_of(packing));
  if (earlier != nullptr && !earlier->rules().compresses_by_name)
    return make_error(ErrorId::kBadSink,
                      "this job began under a release that did not compress, so it cannot write " + name,
                      {{"next", "remove " + extension + " from the name, or start a new job"}});
  if (sink.scheme == "hydfs" && sink.path.ends_with('/'))
    return make_error(ErrorId::kBadSink, "the files that the tasks write to " + name + "/ cannot be compressed",
                      {{"next", "remove the slash to get one compressed file, or remove " + extension}});
  return Ok();
}

Status check_output_names(const JobSpec& job, const Graph* earlier) {
  for (const uint32_t branch : job.sinks()) RS_RETURN_IF_ERROR(check_output_name(job.sink_of(branch), earlier));
  return Ok();
}
}  // namespace rs
