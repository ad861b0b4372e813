#include "plan/bind/capture.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "connectors/changes.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/postgres/described_rows.h"

namespace rs {
namespace {
using postgres::RowsFor;

std::string table_placeholder() { return absl::StrCat("{", postgres::kTableMember, "}"); }
bool has_star(const SinkSpec& sink) { return sink.path.find('*') != std::string::npos; }
bool is_topic_pattern(const SinkSpec& sink) { return sink.scheme == "kafka" && has_star(sink); }
bool is_table_sink(const SinkSpec& sink) { return sink.scheme == "postgres" || sink.scheme == "iceberg"; }
bool is_one_line(const JobSpec& job) { return job.inputs() == 1 && job.branches.empty(); }
bool has_only_filters(const JobSpec& job) {
  return std::ranges::all_of(job.stages, [](const StageSpec& stage) { return stage.type() == VerbType::kFilter; });
}

Status refuse_sink(const std::string& message, const std::string& next) {
  return make_error(ErrorId::kBadSink, message, {{"next", next}});
}

Status refuse_settings(const SinkSpec& sink, std::initializer_list<const char*> names, const char* subject) {
  for (const char* name : names)
    if (sink.settings.contains(name))
      return refuse_sink(absl::StrCat(name, "= cannot be used with ", subject), "remove it");
  return Ok();
}

Status check_copy_of_tables(const JobSpec& job) {
  if (!is_one_line(job) || !job.stages.empty())
    return make_error(ErrorId::kBadSource, "a pattern with changes=on takes no stages, because its tables differ",
                      {{"next", "name the tables, or use changes=events, whose rows all have the same columns"}});
  const RowsFor wanted = rows_for(job);
  if (wanted == RowsFor::kAnySink || (wanted == RowsFor::kTables && !has_star(job.sink)))
    return refuse_sink("the sink of a pattern needs a *, which stands for the name of each table",
                       "write > postgres://HOST/SCHEMA.*, > iceberg://CATALOG/NAMESPACE.*, > "
                       "json:kafka://HOST/PREFIX.* or > json:DIRECTORY/*/ changes=weights");
  if (job.sink.csv || !job.sink.json) return refuse_sink("each table has other columns", "write json: before the sink");
  if (job.sink.is_container())
    return refuse_sink(
        "all " + std::string(job.sink.codec->title) + " files of a sink have the same columns, but tables differ",
        "write json: before the sink, or use changes=events, or name each table");
  if (wanted == RowsFor::kDirectories) return Ok();
  return refuse_settings(job.sink, {"key", "mode", "changes", "format", "cells", "topic"}, "a pattern of tables");
}

Status check_debezium(const JobSpec& job, const SinkSpec& sink) {
  if (!is_one_line(job) || !has_events(job.source) || !has_only_filters(job))
    return refuse_sink("format=debezium needs the events of one source, with at most `where` between",
                       "write postgres://HOST/TABLE changes=events > json:kafka://HOST/TOPIC format=debezium");
  const bool is_avro = sink.codec == &kAvroCodec;
  if (!sink.json || (sink.codec != nullptr && !is_avro))
    return refuse_sink("format=debezium is written in JSON or Avro", "write json: or avro: before the topic");
  RS_RETURN_IF_ERROR(refuse_settings(sink,
                                     {"key", "changes", "cells", "schema", "subject", "key_format", "key_schema",
                                      "key_subject", "message", "types", "topic"},
                                     "format=debezium"));
  return refuse_settings(sink, {is_avro ? "schemas" : "registry"}, is_avro ? "avro:" : "json: and format=debezium");
}

// A row must keep its partition, and the sink must see the kind of each event.
Status check_replay(const JobSpec& job, const SourceSpec& source) {
  if (!source.settings.contains("replay")) return Ok();
  if (!has_events(source))
    return make_error(ErrorId::kBadValue, "replay= applies only to events",
                      {{"next", "use changes=events, or remove it"}});
  if (source.settings.at("replay") != "partition") return Ok();
  const SinkSpec& sink = job.sink;
  if (!is_one_line(job) || !has_only_filters(job) || sink.scheme != "kafka" || !sink.json ||
      (sink.settings.contains("format") && !writes_debezium(sink)))
    return refuse_sink("replay=partition needs whole events in Kafka, with at most `where` between",
                       "write postgres://HOST/TABLE changes=events replay=partition > json:kafka://HOST/TOPIC");
  return refuse_settings(sink, {"key", "topic", "changes"}, "replay=partition");
}

Status check_sink(const JobSpec& job, const SinkSpec& sink, bool reads_events) {
  if (writes_debezium(sink)) return check_debezium(job, sink);
  RS_RETURN_IF_ERROR(refuse_settings(sink, {"schemas"}, "any format but format=debezium"));
  if (is_table_sink(sink) && has_star(sink) && has_events(job.source) && is_table_pattern(job.source))
    return refuse_sink("events go into one table, whose column `table` tells them apart", "name that table");
  const bool has_column = sink.settings.contains("topic");
  if (has_column && (!is_topic_pattern(sink) || sink.path.contains("/*")))
    return refuse_sink("topic= needs a * after a fixed prefix", "write it like json:kafka://HOST/outbox.* topic=type");
  if (!is_topic_pattern(sink)) return Ok();
  if (!reads_events && !is_table_pattern(job.source) && !has_column)
    return refuse_sink(
        "a pattern of Kafka topics can be a sink only for a pattern of a database's tables, or with topic=",
        "name one topic, or add topic=COLUMN, whose value then replaces the *");
  if (!sink.json) return refuse_sink("a pattern of topics needs rows", "write json: or avro: before it");
  return refuse_settings(sink, {"schema", "subject", "key_schema", "key_subject"}, "a pattern of topics");
}
}  // namespace

bool is_table_pattern(const SourceAddress& source) {
  return reads_database(source.scheme) && source.settings.contains("changes") && !source.paths.empty() &&
         source.paths[0].text.find('*') != std::string::npos;
}

bool writes_debezium(const SinkSpec& sink) { return setting_of(sink.settings, "format") == "debezium"; }

bool has_events(const SourceAddress& source) { return change_format_of(source.settings) == ChangeFormat::kEvents; }

void name_directories_after_tables(const SourceAddress& source, std::string* path) {
  if (is_table_pattern(source) && path->ends_with('/'))
    absl::StrReplaceAll({{"*", has_events(source) ? "{table}" : table_placeholder()}}, path);
}

RowsFor rows_for(const JobSpec& job) {
  const SinkSpec& sink = job.sink;
  if (!reads_database(job.source.scheme) || !is_one_line(job)) return RowsFor::kAnySink;
  if (has_events(job.source)) return writes_debezium(sink) ? RowsFor::kDebezium : RowsFor::kAnySink;
  if (!has_changing_rows(job.source) || !job.stages.empty()) return RowsFor::kAnySink;
  if (!is_table_pattern(job.source)) {
    const bool is_plain = !sink.settings.contains("key") && !sink.settings.contains("mode") && !sink.takes_changes();
    return is_table_sink(sink) && is_plain && !has_star(sink) ? RowsFor::kTables : RowsFor::kAnySink;
  }
  if (sink.partitions.find(table_placeholder()) != std::string::npos) return RowsFor::kDirectories;
  return is_table_sink(sink) ? RowsFor::kTables : is_topic_pattern(sink) ? RowsFor::kTopics : RowsFor::kAnySink;
}

bool writes_described_rows(const JobSpec& job) {
  const RowsFor wanted = rows_for(job);
  return (wanted == RowsFor::kTables || wanted == RowsFor::kTopics) && job.source.table &&
         job.source.table->unique.empty();
}

Status check_capture(const JobSpec& job) {
  bool reads_events = false;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    reads_events |= has_events(source);
    if (has_events(source) && !reads_database(source.scheme))
      return make_error(ErrorId::kBadSource, "only PostgreSQL and MySQL have changes=events",
                        {{"next", "remove it to read each record as a row, or use changes=upserts"}});
    RS_RETURN_IF_ERROR(check_replay(job, source));
    if (is_table_pattern(source) && !has_events(source)) RS_RETURN_IF_ERROR(check_copy_of_tables(job));
  }
  for (const uint32_t branch : job.sinks()) RS_RETURN_IF_ERROR(check_sink(job, job.sink_of(branch), reads_events));
  return Ok();
}
}  // namespace rs
