#include "base/released/revision.h"

#include <array>
#include <cstddef>

#include "base/check.h"
#include "base/rules.h"

namespace rs {
namespace {
constexpr void before_revision_5(Rules& r) {
  r.aggregates_keep_nulls = r.keeps_interval_days = false;
  r.has_calendar_frames = r.orders_window_arguments = r.has_null_logic_in_any = false;
  r.indexes_text_by_letters = r.has_binary_blobs = r.has_infinite_times = false;
  r.keeps_exact_floats = r.has_exact_time_parts = r.orders_nested_nulls_last = false;
  r.samples_times_of_day = r.compares_missing_words = r.widens_stored_types = false;
  r.has_typed_change_keys = r.types_parsed_columns = r.reads_whole_workbooks = false;
  r.keeps_valid_field_names = r.shows_all_values = r.fills_open_windows = false;
  r.ends_versions_at_deletion = r.ranks_numbers_as_values = r.omits_unchanged_rows = false;
  r.records_abandoned_logs = r.has_postgres_dialect = false;
  r.derives_join_keys = r.orders_joins_by_keys = r.joins_weighted_ranges = r.accumulates_live_values = false;
  r.reads_footer_totals = r.has_circuits = r.has_binary_rows = r.lists_current_rows = false;
  r.isolates_failures = r.copies_tables_exactly = r.has_debezium_types = false;
  r.reads_money_by_locale = r.keeps_values_in_events = r.adds_null_columns = false;
  r.refuses_misleading_jobs = r.rejects_ambiguous_rows = r.guards_external_data = false;
}

constexpr void before_revision_4(Rules& r) { r.bounds_live_joins = r.has_source_lanes = r.logs_results_once = false; }

constexpr void before_revision_3(Rules& r) {
  r.has_column_types = r.stores_definition = r.has_final_types = r.has_one_decimal_mark = false;
  r.has_all_parquet_types = r.has_postgres_types = false;
  r.resolves_avro_schemas = r.keeps_union_branches = r.has_key_formats = false;
  r.holds_watermarks = r.has_one_event_time = r.ends_operators_early = r.appends_left_joins = false;
  r.keeps_column_order = r.has_distinct_json_keys = r.compresses_by_name = r.has_schema_ids_by_topic = false;
  r.packs_words = r.bounds_combiners = r.joins_ranges = r.logs_key_filters = false;
  r.uses_statistics = r.accumulates_values = r.keeps_messages = false;
}

constexpr void before_revision_2(Rules& r) {
  r.has_weights = r.has_series = r.reloads_lookups = r.sizes_epochs_by_output = false;
}

constexpr void before_revision_1(Rules& r) {
  r.has_also = r.has_reshaping_verbs = r.has_window_functions = r.has_query_functions = false;
  r.compares_addresses = r.checks_sort_options = r.has_built_in_sort = r.shortens_row_epochs = false;
  r.reads_log_tables = r.reads_spaced_syslog = r.reads_formats_alike = r.unites_files = false;
  r.has_directory_columns = r.reports_other_format = r.keeps_declared_types = r.skips_leftover_files = false;
  r.flattens_records = r.refuses_other_members = r.has_message_formats = false;
  r.has_partition_clocks = r.streams_carry_progress = r.checks_times = r.has_times_within_windows = false;
  r.emits_open_windows = r.ends_built_ins_early = false;
}

constexpr void with_former_ends(Rules& r) {
  r.has_exact_csv = r.recognizes_exact_csv = r.copies_messages = false;
  r.escapes_partition_names = r.checks_parquet_types = r.spells_non_finite_keys = false;
}

constexpr void with_former_tables(Rules& r) {
  r.binds_rows = r.compares_by_value = r.reads_table_syntax = r.recognizes_exact_csv = false;
  r.ranks_each_key = r.refuses_ignored_by = r.sorts_whole_input = r.has_snapshots = false;
}

constexpr void with_former_text_rules(Rules& r) {
  r.binds_rows = r.compares_by_value = r.cleans_text = r.folds_all_letters = r.checks_batch_borders = false;
  r.stores_plan = r.updates_freely = false;
}

constexpr size_t kFormerEnds = 1, kFormerTables = 2, kFormerTextRules = 4, kFlagSets = 8;

constexpr auto kRulesByRevision = [] {
  std::array<std::array<Rules, kFlagSets>, kCurrentRevision + 1> all{};
  for (size_t number = 0; number < all.size(); ++number) {
    for (size_t flags = 0; flags < kFlagSets; ++flags) {
      Rules rules;
      if (number < 5) before_revision_5(rules);
      if (number < 4) before_revision_4(rules);
      if (number < 3) before_revision_3(rules);
      if (number < 2) before_revision_2(rules);
      if (number < 1) before_revision_1(rules);
      if ((flags & kFormerEnds) != 0) with_former_ends(rules);
      if ((flags & kFormerTables) != 0) with_former_tables(rules);
      if ((flags & kFormerTextRules) != 0) with_former_text_rules(rules);
      all[number][flags] = rules;
    }
  }
  return all;
}();
}  // namespace

bool is_known_revision(uint32_t number) { return number <= kCurrentRevision; }

const Rules& rules_of(const JobRevision& revision) {
  RS_CHECK(is_known_revision(revision.number), "the plan of a later release is refused when it is read");
  const size_t flags = (revision.former_ends ? kFormerEnds : 0) | (revision.former_tables ? kFormerTables : 0) |
                       (revision.former_text_rules ? kFormerTextRules : 0);
  return kRulesByRevision[revision.number][flags];
}
}  // namespace rs
