// The rules that differ between releases. Each one holds for a new job, and base/released/revision.cc switches it off
// for the jobs of earlier revisions. To change what a stored job would do, add a rule here and switch it off there.
// Include this file only in source files. Headers need no more than base/released/revision.h.
#pragma once
#include "base/released/revision.h"

namespace rs {
struct Rules {
  // Lines and programs.

  // Byte-order marks and final carriage returns are dropped, and missing numbers and blank lines of JSON are skipped.
  bool cleans_text = true;
  // `grep -i` ignores the case of all letters, and not only of those in ASCII.
  bool folds_all_letters = true;
  // `where` and the aggregates of lines compare by value, skip NA, and accept NaN in JSON.
  bool compares_by_value = true;
  // A program is tested for results that depend on the borders of its batches (engine/program/border_check.h).
  bool checks_batch_borders = true;
  // A program that sorts, or that follows a sort, gets its whole input in one run.
  bool sorts_whole_input = true;

  // Stages and functions.

  // The row engine runs the stages of a table. Otherwise the verbs of plan/released/bind_tables.h do.
  bool binds_rows = true;
  // `top` after `by` ranks each key by itself.
  bool ranks_each_key = true;
  // A `by` that has no effect on a job with rows is an error, and not only a warning.
  bool refuses_ignored_by = true;
  // The job may have `also`.
  bool has_also = true;
  // The job may have `limit` and the verbs of operators/project/reshape/.
  bool has_reshaping_verbs = true;
  // The job may have window functions.
  bool has_window_functions = true;
  // The job may call the functions that SQL is compiled to, such as hash() and list_value().
  bool has_query_functions = true;
  // The job may call generate_series().
  bool has_series = true;
  // A lookup may have reload=.
  bool reloads_lookups = true;
  // A comparison with an IP address or a range of them compares addresses, and not text.
  bool compares_addresses = true;
  // The options of `sort` are checked when the job is planned.
  bool checks_sort_options = true;
  // A sort of rows in one task uses the built-in operator, and not the program.
  bool has_built_in_sort = true;
  // Rows carry weights wherever later stages must see them change, so the job may have changes= and late=update.
  bool has_weights = true;
  // The result of a left join to an aggregate is appended, because a row with a null key does not wait for the end.
  bool appends_left_joins = true;
  // The months and days of a RANGE frame are those of the calendar.
  bool has_calendar_frames = true;
  // An ORDER BY among the arguments of first_value() and the like applies.
  bool orders_window_arguments = true;
  // In SQL, ANY and ALL on a list are null if only a null element could decide them.
  bool has_null_logic_in_any = true;
  // In SQL, a subscript of a text is a character, even if the text spells a list.
  bool indexes_text_by_letters = true;
  // In SQL, first(), last() and list() keep nulls.
  bool aggregates_keep_nulls = true;
  // Under SET TimeZone, the days of a computed interval remain those of the calendar.
  bool keeps_interval_days = true;
  // A script may have PostgreSQL's dialect, and the plan of one that serves views stores the columns of its tables.
  bool has_postgres_dialect = true;

  // Types.

  // In SQL, sampled columns and all expressions have a DataType. Otherwise the rules of sql/released/ apply.
  bool has_column_types = true;
  // A plan stores the job from which it was made, and for SQL the script
  // (docs/internals/design/sql.md#stored-definitions).
  bool stores_definition = true;
  // A sink takes the types of the plan as they are, and guesses only for `any` and for inferred types.
  bool has_final_types = true;
  // All numbers of one CSV output have the same decimal mark.
  bool has_one_decimal_mark = true;
  // Parquet's intervals, and its times with a zone or in nanoseconds, have types of their own.
  bool has_all_parquet_types = true;
  // A PostgreSQL source declares the types of its columns, and its arrays are lists.
  bool has_postgres_types = true;
  // Avro messages are resolved against the reader's schema, and Debezium's types are decoded in them.
  bool resolves_avro_schemas = true;
  // A union of Avro keeps its branch.
  bool keeps_union_branches = true;
  // The keys of messages may be in Avro or Protobuf.
  bool has_key_formats = true;
  // A blob is its bytes, and is Base64 only in text formats.
  bool has_binary_blobs = true;
  // Dates and timestamps may be infinite, or lie after the year 9999.
  bool has_infinite_times = true;
  // NaN, the infinities and negative zero survive everywhere, and a REAL is widened by its value.
  bool keeps_exact_floats = true;
  // A cast to a date keeps the day that a text names, and an interval has whole centuries.
  bool has_exact_time_parts = true;
  // Lists and structs are ordered by the values of their blobs and times, and a null member of a sampled one is last.
  bool orders_nested_nulls_last = true;
  // A sampled column of values such as 23:30:00 is a TIME.
  bool samples_times_of_day = true;
  // A value that exists differs from a spelling of a missing one, such as 'NA'.
  bool compares_missing_words = true;
  // The files of a pattern are converted to their widest types, and their names match in any case.
  bool widens_stored_types = true;
  // The key of a table with changes= is compared by its declared type.
  bool has_typed_change_keys = true;
  // The columns that `parse` knows have types.
  bool types_parsed_columns = true;

  // Reading tables.

  // Tables may have comments, preambles, backslashes, glued records, and files whose columns differ in order.
  bool reads_table_syntax = true;
  // The sample of a CSV file may have marked rows, guarded formulas, quoted carriage returns and a quoted header.
  bool recognizes_exact_csv = true;
  // Spaces may separate the cells of a table, and a #Fields: line may name its columns.
  bool reads_log_tables = true;
  // In `parse syslog`, the name of a program may have spaces.
  bool reads_spaced_syslog = true;
  // All sources read records that span lines, and columnar files are read by rows and columns.
  bool reads_formats_alike = true;
  // A table has the columns of all its files. Otherwise the first file that is not empty stands for all.
  bool unites_files = true;
  // Directories named KEY=VALUE add columns to a table, and a filter on those skips files.
  bool has_directory_columns = true;
  // A sample that is in another format than its source names is reported as such.
  bool reports_other_format = true;
  // Columns keep the types that a binary source declares, as far as a binary sink.
  bool keeps_declared_types = true;
  // The columns of Parquet and Avro keep the order that they have in the file.
  bool keeps_column_order = true;
  // A source that follows a directory of HyDFS skips what an unfinished writer has left there.
  bool skips_leftover_files = true;
  // Excel's alternate styles, surrogate escapes, Thai formats and inline texts are read as ECMA-376 defines them.
  bool reads_whole_workbooks = true;

  // Writing tables.

  // CSV is read and written with the marks of format/table/marks.h, and keeps its layout in other systems.
  bool has_exact_csv = true;
  // JSON records that go to a csv: sink are flattened into columns, in the order of their members.
  bool flattens_records = true;
  // A record from another system is refused if it has a member for which the sink has no column.
  bool refuses_other_members = true;
  // Columns of the same name get distinct keys in JSON output.
  bool has_distinct_json_keys = true;
  // The names of partitions escape their separators, and have a limited length.
  bool escapes_partition_names = true;
  // Each row is checked against the types of a Parquet sink, so that a quarantine can take it.
  bool checks_parquet_types = true;
  // A key that is not a finite number is spelled as text for a sink that takes rows.
  bool spells_non_finite_keys = true;
  // A sink compresses a file whose name ends in .gz or .zst, and such a file of lines in HyDFS is decompressed.
  bool compresses_by_name = true;
  // In a file of Avro, a repaired name never takes the valid name of another member.
  bool keeps_valid_field_names = true;
  // --format shows values that no file of Parquet could hold, such as a negative interval.
  bool shows_all_values = true;

  // Other systems.

  // A job from one Kafka topic to another copies whole messages.
  bool copies_messages = true;
  // Sources and sinks in other systems know their format and schema, and check their messages against it.
  bool has_message_formats = true;
  // The id of a schema in a Kafka message is looked up for the topic of that message.
  bool has_schema_ids_by_topic = true;
  // The lines and digests of a Kafka source hold Avro and Protobuf undecoded (connectors/kafka/kept_message.h).
  bool keeps_messages = true;

  // Time.

  // Partitions keep their clocks through all stages, and a pause moves time only as far as needed (T2, T5 and T7).
  bool has_partition_clocks = true;
  // A stream carries the progress of its writer's partitions to its readers.
  bool streams_carry_progress = true;
  // Missing years are inferred from the recorded dates of the inputs, and ambiguous times are refused.
  bool checks_times = true;
  // The times in the result of a window are known to lie within it, so later stages can follow them.
  bool has_times_within_windows = true;
  // --emit changes applies to windows too.
  bool emits_open_windows = true;
  // In a live job, a built-in operator on finite input emits its final values when that input has ended.
  bool ends_built_ins_early = true;
  // A long-lived operator on finite input does the same.
  bool ends_operators_early = true;
  // An operator holds its watermark back by as much as it can delay a row
  // (docs/internals/design/time.md#held-watermarks).
  bool holds_watermarks = true;
  // In SQL, a declared watermark is the only event time of its table.
  bool has_one_event_time = true;
  // A row counts in each of its windows that is still open, even if an earlier one has closed.
  bool fills_open_windows = true;
  // A deletion ends a version of a temporal table at the time that its change log states.
  bool ends_versions_at_deletion = true;
  // Without a watermark, a number in the ORDER BY of a window is event time only if the sink must append.
  bool ranks_numbers_as_values = true;

  // Joins and aggregates.

  // Numbers and times in the rows of joins are packed (rows/vector/packed.h).
  bool packs_words = true;
  // An aggregate that emits only final values has StatsSpec::is_bounded.
  bool bounds_combiners = true;
  // A join finds the pairs that meet the inequalities of the next filter by sorting. SQL splits a join on OR.
  bool joins_ranges = true;
  // In a finite job with a state, an aggregate before a join ends early, and sources log and apply key filters.
  bool logs_key_filters = true;
  // SQL estimates rows from the statistics and samples of its sources.
  bool uses_statistics = true;
  // In SQL, distinct counts and exact quantiles of finite input are accumulators of `stats`.
  bool accumulates_values = true;
  // In live SQL, ASOF JOIN is a temporal join, and every kind of join within a span of time appends and forgets.
  bool bounds_live_joins = true;
  // A sink with changes=weights gets nothing for a row that an epoch deletes and inserts again.
  bool omits_unchanged_rows = true;
  // SQL gives keys or ranges to joins on null-safe equality, on lists of values, and to correlated subqueries.
  bool derives_join_keys = true;
  // SQL orders the joins of changing rows by the keys of their inputs, and not by FROM.
  bool orders_joins_by_keys = true;
  // A join of rows with weights reads only the rows that meet the inequalities of the next filter.
  bool joins_weighted_ranges = true;
  // In SQL, distinct counts and exact quantiles of live input are accumulators of one aggregate.
  bool accumulates_live_values = true;
  // After a live aggregate, list() and string_agg() get its current rows, and not each of its updates.
  bool lists_current_rows = true;
  // SQL answers count, min and max from the footers of Parquet files whose statistics are exact.
  bool reads_footer_totals = true;

  // Epochs and states.

  // Without a state, sources that feed a sort or a join make short epochs.
  bool shortens_row_epochs = true;
  // On a cluster, the epochs of a finite job are sized by what the sources send, and not by what they read.
  bool sizes_epochs_by_output = true;
  // In one process, the only task of a live source has two pipelines (engine/source/source_lanes.h).
  bool has_source_lanes = true;
  // A local file's sink logs no bytes that the tasks before it have logged (E12a).
  bool logs_results_once = true;
  // The operators on a new job's changing rows run in one task, unless the job asks for parallel tasks.
  bool has_circuits = true;
  // In a live job with views, the failure of one view or table does not stop the others.
  bool isolates_failures = true;
  // Changing tables and served views keep their rows in binary (rows/formats/binary_row.h).
  bool has_binary_rows = true;
  // A state stores its plan, and can therefore be repaired.
  bool stores_plan = true;
  // An update of a state may add branches, fuse `words` with an aggregate, and move plain lines to the row engine.
  bool updates_freely = true;
  // A snapshot can be taken of a state.
  bool has_snapshots = true;
  // The position of tail: names a log that has vanished, so that an update knows of the loss.
  bool records_abandoned_logs = true;

  // Change capture.

  // The type `money` has as many decimals as in its database, and not always two.
  bool reads_money_by_locale = true;
  // An event spells NaN and the infinities as strings, and names the nulls that are JSON's.
  bool keeps_values_in_events = true;
  // A column that is null in all rows is added to a followed table without copying that again.
  bool adds_null_columns = true;
  // A copy from PostgreSQL to PostgreSQL gets the built-in types and the stored generated columns of its source.
  bool copies_tables_exactly = true;
  // The schema beside Debezium's JSON gives the columns their types, and a column of JSON is no string, also in Avro.
  bool has_debezium_types = true;

  // Cases in which earlier jobs answer wrongly, and at most warn.

  // A job is refused at its start if its stages would compute a wrong answer.
  bool refuses_misleading_jobs = true;
  // A row is read or compared in the right way, or else is a bad line, where earlier jobs have taken a guess.
  bool rejects_ambiguous_rows = true;
  // A source or a sink stops, or protects its data, where it would otherwise lose or change rows unnoticed.
  bool guards_external_data = true;
};
}  // namespace rs
