#include "plan/bind/partitioned_output.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/partitioned/partitioning.h"
#include "operators/planning/event_time.h"
#include "plan/bind/output_names.h"

namespace rs {
namespace {
constexpr size_t kMaxPlaceholders = 16;

// A fixed text, followed by {column} or {column:format} unless it ends the path.
struct PathPiece {
  std::string text, column = {}, format = {};
};

Status bad_partitions(std::string message) {
  return make_error(ErrorId::kBadSink, std::move(message),
                    {{"next", "write the path like out/{country}/, out/{day}/ or out/month={ts:%Y-%m}/"}});
}

StatusOr<std::vector<PathPiece>> path_pieces(std::string_view path) {
  std::vector<PathPiece> pieces;
  while (true) {
    const size_t open = path.find('{');
    PathPiece& piece = pieces.emplace_back(PathPiece{std::string(path.substr(0, open))});
    const bool hides = piece.text.find("/.") != std::string::npos || (pieces.size() == 1 && path.starts_with('.'));
    if (hides || piece.text.find("//") != std::string::npos || !std::ranges::all_of(piece.text, is_partition_byte))
      return bad_partitions("the name of a partition may contain letters, digits and - _ . =, and no leading dot");
    if (open == std::string_view::npos) return pieces;
    const size_t close = path.find('}', open);
    if (close == std::string_view::npos) return bad_partitions("a { in the path is not closed");
    const std::string_view inside = path.substr(open + 1, close - open - 1);
    const size_t colon = inside.find(':');
    piece.column = inside.substr(0, colon);
    if (colon != std::string_view::npos) piece.format = inside.substr(colon + 1);
    if (piece.column.empty() || inside.ends_with(':')) return bad_partitions("a column or format in braces is empty");
    if (!piece.format.empty() && piece.format.find('%') == std::string::npos)
      return bad_partitions(absl::StrCat("the format ", piece.format, " has no field such as %Y, %m or %d"));
    if (pieces.size() > kMaxPlaceholders)
      return bad_partitions(absl::StrCat("the path names more than ", kMaxPlaceholders, " columns"));
    path.remove_prefix(close + 1);
  }
}

std::string_view period_format(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kPeriods[] = {
      {"year", "%Y"}, {"month", "%Y-%m"}, {"day", "%Y-%m-%d"}, {"hour", "%Y-%m-%dT%H"}, {"minute", "%Y-%m-%dT%H-%M"}};
  for (const auto& [period, format] : kPeriods)
    if (period == name) return format;
  return {};
}

// The value of zone= in the job's last `window`, or empty.
std::string window_zone(const JobSpec& job) {
  std::string zone;
  for (const StageSpec& stage : job.stages)
    if (stage.type() == VerbType::kWindow) zone = zone_of_window(stage);
  return zone;
}

// Turns {day} and the like into a format of the row's time, unless the rows have a column of that name.
Status resolve_period(const RowBuilder& rows, PathPiece* piece) {
  const std::string_view format = period_format(piece->column);
  if (format.empty() || !piece->format.empty() || rows.has_column(piece->column) || rows.accepts_any_name())
    return Ok();
  for (const char* name : {"window_start", "time", "ts", "timestamp", "@timestamp", "date_time", "datetime", "date"}) {
    if (!rows.has_column(name)) continue;
    piece->column = name;
    piece->format = format;
    return Ok();
  }
  return make_error(
      ErrorId::kNoColumn,
      absl::StrCat("the path has {", piece->column, "}, but the rows have no such column and no time"),
      {{"next", absl::StrCat("name the column with the time, as in {created:", std::string(format), "}")}});
}

rows::Expression name_of_value(const JobSpec& job, const rows::Expression& value, std::string_view separator = "") {
  if (!job.rules().escapes_partition_names) return rows::call_expression("partition_name", {value});
  return rows::call_expression("partition_part", {value, text_constant(separator)});
}

// Returns for each piece the byte that its value must not contain, or nothing. If one name holds several values, each
// but the first escapes the separator before it, so that the name can be split in only one way. A formatted time has a
// fixed form, and needs none of this.
std::vector<std::string> value_separators(const std::vector<PathPiece>& pieces, std::vector<std::string>* notes) {
  std::vector<std::string> separators;
  const PathPiece* previous = nullptr;  // The last one with a value in the current name.
  std::string between;
  for (const PathPiece& piece : pieces) {
    if (piece.text.find("/_") != std::string::npos || (separators.empty() && piece.text.starts_with('_')))
      notes->emplace_back("an s3:// source and many other programs skip a directory that starts with an underscore");
    separators.emplace_back();
    between += piece.text;
    if (between.find('/') != std::string::npos || piece.format.find('/') != std::string::npos) previous = nullptr;
    if (piece.column.empty() || !piece.format.empty()) continue;
    const size_t separator = between.find_last_of("-_.=");
    if (previous != nullptr && separator == std::string::npos) {
      notes->push_back(absl::StrCat("nothing separates {", previous->column, "} from {", piece.column,
                                    "}, so different values can share a partition; put one of / - _ . between them"));
    } else if (previous != nullptr) {
      separators.back() = between.substr(separator, 1);
    }
    previous = &piece;
    between.clear();
  }
  return separators;
}

// The longest path of a partition that leaves room for the output's own path, a staging directory and a file's name.
int64_t most_partition_bytes(const SinkSpec& sink) {
  constexpr int64_t kLocalPathBytes = 4096, kStoredNameBytes = 1024, kReservedBytes = 100;
  return (sink.is_local_file() ? kLocalPathBytes : kStoredNameBytes) - std::ssize(sink.path) - kReservedBytes;
}

// A slash in a format separates directories, whereas one in a value is escaped.
Status add_formatted(const JobSpec& job, const PathPiece& piece, RowBuilder* rows, std::vector<rows::Expression>* to) {
  const auto quoted = [](std::string_view text, char quote) {
    std::string result(1, quote);
    for (const char c : text) result.append(c == quote ? 2 : 1, c);
    return result + quote;
  };
  std::string time = piece.column.find('.') == std::string::npos ? quoted(piece.column, '`') : piece.column;
  const std::string zone = piece.column.starts_with("window_") ? window_zone(job) : "";
  if (!zone.empty()) time = absl::StrCat("timezone(", quoted(zone, '\''), ", ", time, ")");
  const std::vector<std::string> formats = absl::StrSplit(piece.format, '/');
  for (const std::string& format : formats) {
    const std::string text = absl::StrCat("strftime(", time, ", ", quoted(format, '\''), ")");
    const StatusOr<rows::Syntax> tree = rows::parse_expression(text);
    const StatusOr<RowColumn> column = tree.ok() ? rows->compile(*tree, text) : tree.status();
    if (!column.ok())
      return bad_partitions(
          absl::StrCat("{", piece.column, ":", piece.format, "}: ", report_of(column.status()).message));
    if (&format != formats.data()) to->push_back(text_constant("/"));
    to->push_back(name_of_value(job, rows::column_expression(column->slot, piece.column)));
  }
  return Ok();
}

// Hive and DuckDB have other names for null and for the empty text. A value's own = and / are escaped.
rows::Expression with_hive_names(rows::Expression path) {
  path =
      rows::call_expression("replace", {path, text_constant("=null/"), text_constant("=__HIVE_DEFAULT_PARTITION__/")});
  return rows::call_expression("replace", {path, text_constant("=%empty/"), text_constant("=/")});
}

Status omit_partition_columns(const std::vector<PathPiece>& pieces, RowBuilder* rows) {
  std::vector<RowColumn> columns = rows->columns();
  for (const PathPiece& piece : pieces)
    std::erase_if(columns, [&piece](const RowColumn& column) {
      return piece.format.empty() && column.name == piece.column && piece.text.ends_with(piece.column + "=");
    });
  if (rows->is_open() || columns.empty())
    return make_error(
        ErrorId::kBadSink, "the files need fixed columns besides those of their directories",
        {{"next", "select further columns, or keep all with partitions=hive-columns or WRITE_PARTITION_COLUMNS"}});
  rows->select(std::move(columns));
  return Ok();
}
}  // namespace

std::string zone_of_window(const StageSpec& window) {
  std::string zone;
  const std::string line = stage_line(window);
  for (StageWord word = next_stage_word(line, 0); !word.text.empty(); word = next_stage_word(line, word.end()))
    if (word.text.starts_with("zone=")) zone = word.text.substr(word.text.find('=') + 1);
  std::erase_if(zone, [](char c) { return c == '"' || c == '\''; });
  return zone;
}

bool is_partitioned_path(std::string_view path) {
  return path.ends_with('/') && path.find('{') != std::string_view::npos;
}

Status split_partitions(SinkAddress* sink) {
  if (!is_partitioned_path(sink->path)) return Ok();
  if (sink->scheme != "file" && sink->scheme != "hydfs" && !sink->connector().partitions)
    return bad_partitions("only files can be partitioned");
  const size_t slash = sink->path.rfind('/', sink->path.find('{'));
  std::string root = sink->path.substr(0, slash == std::string::npos ? 0 : slash);
  while (root.ends_with('/')) root.pop_back();
  if (root.empty() || root == "." || root == ".." || root.ends_with("/.") || root.ends_with("/.."))
    return bad_partitions("a partitioned output needs a directory of its own");
  sink->partitions = sink->path.substr(slash + 1);
  sink->path = std::move(root);
  return path_pieces(sink->partitions).status();
}

Status split_directory(SinkAddress* sink) {
  if (!sink->is_local_file() || !sink->path.ends_with('/') || !sink->partitions.empty()) return Ok();
  sink->path += "{x}/";
  RS_RETURN_IF_ERROR(split_partitions(sink));
  sink->partitions = kSinglePartition;
  return Ok();
}

std::string typed_path(const SinkAddress& sink) {
  if (sink.partitions == kSinglePartition) return sink.path + "/";
  return sink.partitions.empty() ? sink.path : absl::StrCat(sink.path, "/", sink.partitions);
}

StatusOr<RowColumn> plan_partition(const JobSpec& job, RowBuilder* rows) {
  RS_CHECK(job.sink.partitions.ends_with('/'), "the sink is partitioned");
  const std::string root = job.sink.path + "/";
  for (const PathPattern& input : job.source.paths)
    if (job.sink.on_cluster() && job.source.scheme.ends_with("hydfs") &&
        (input.text.starts_with(root) || (input.text.ends_with('/') && root.starts_with(input.text))))
      return make_error(ErrorId::kOutputIsInput, "the job would read its own output hydfs:" + root,
                        {{"next", "choose an output that the source does not read"}});
  RS_ASSIGN_OR_RETURN(pieces, path_pieces(job.sink.partitions == kSinglePartition ? "" : job.sink.partitions));
  for (PathPiece& piece : pieces) RS_RETURN_IF_ERROR(resolve_period(*rows, &piece));
  const std::vector<std::string> separators = job.rules().escapes_partition_names
                                                  ? value_separators(pieces, &rows->notes)
                                                  : std::vector<std::string>(pieces.size());
  std::vector<rows::Expression> parts = {text_constant("/")};
  for (size_t i = 0; i < pieces.size(); ++i) {
    const PathPiece& piece = pieces[i];
    parts.push_back(text_constant(piece.text));
    if (piece.column.empty()) continue;
    RS_ASSIGN_OR_RETURN(column, rows->find(piece.column));
    if (piece.format.empty())
      parts.push_back(name_of_value(job, rows::column_expression(column.slot, piece.column), separators[i]));
    else
      RS_RETURN_IF_ERROR(add_formatted(job, piece, rows, &parts));
  }
  const auto layout = job.sink.options.find("partitions");
  const rows::Expression joined = rows::call_expression("concat", parts);
  rows::Slot path = rows->compute(layout != job.sink.options.end() ? with_hive_names(joined) : joined);
  if (job.rules().escapes_partition_names && pieces.size() > 1) {
    const rows::Expression limit = integer_constant(most_partition_bytes(job.sink));
    path = rows->compute(rows::call_expression("partition_path", {rows::column_expression(path, "partition"), limit}));
  }
  if (layout != job.sink.options.end() && layout->second == "hive")
    RS_RETURN_IF_ERROR(omit_partition_columns(pieces, rows));
  return RowColumn{"partition", path, rows::Type::kText};
}

rows::Slot with_partition(const RowColumn& partition, rows::Slot line, RowBuilder* rows) {
  return rows->compute(rows::call_expression(
      "concat", {column_value(partition), text_constant("\t"), rows::column_expression(line, "line")}));
}

std::string partitioning_of(const JobSpec& job, std::string header) {
  RS_CHECK(job.sink.csv || header.empty(), "only CSV has a header");
  std::string name(kPartitionFiles[job.sink.json ? 0 : job.sink.csv ? 1 : 2]);
  const Packing packing = output_packing(job.sink, job.rules());
  if (packing != Packing::kNone && !job.sink.is_external()) name += extension_of(packing);  // S3 names its objects.
  const bool has_breaks = job.sink.csv || (!job.sink.json && job.source.settings.contains("multiline"));
  return encode_partitioning({std::move(name), std::move(header), has_breaks, job.sink.options.contains("overwrite")});
}
}  // namespace rs
