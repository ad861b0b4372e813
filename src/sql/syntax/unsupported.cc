#include "sql/syntax/unsupported.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"

namespace rs::sql {
namespace {
struct Unsupported {
  const char* words;
  std::string_view next;
};

// The words follow each other.
constexpr Unsupported kUnsupportedSyntax[] = {
    {"match_recognize", "find the first event with a GROUP BY, and join the later ones to it"},
    {"for system_time", "join a finite table directly, or use ASOF JOIN"},
    {"for update", "remove it; a job only reads its tables"},
    {"for share", "remove it; a job only reads its tables"},
    {"using sample", "write WHERE random() < 0.1, or ORDER BY random() LIMIT 100"},
    {"tablesample", "write WHERE random() < 0.1, or ORDER BY random() LIMIT 100"},
    {"positional join", "number the rows of both tables with row_number() OVER (), and join on that"},
    {"similar to", "write regexp_full_match(text, pattern)"},
    {"not similar to", "write NOT regexp_full_match(text, pattern)"},
    {"glob", "write LIKE with % and _, or regexp_full_match(text, pattern)"},
    {"collate", "compare lower(text), or lower(strip_accents(text))"},
    {"isnull", "write IS NULL"},
    {"notnull", "write IS NOT NULL"},
    {"is unknown", "write IS NULL"},
    {"is not unknown", "write IS NOT NULL"},
    {"is json", "write json_valid(text)"},
    {"is not json", "write NOT json_valid(text)"},
    {"between symmetric", "write BETWEEN least(a, b) AND greatest(a, b)"},
    {"overlaps", "write a.start < b.end AND b.start < a.end"},
    {"placing", "write left(text, n) || new || substring(text, m)"},
    {"exclude current", "subtract the current row from the result, or end the frame at 1 PRECEDING"},
    {"exclude group", "end the frame at 1 PRECEDING, with GROUPS"},
    {"exclude ties", "end the frame at 1 PRECEDING, with GROUPS"},
    {"exclude no", "remove it; it is the default"},
    {"percent", "write QUALIFY percent_rank() OVER (ORDER BY x) < 0.1"},
    {"select top", "write LIMIT 10 at the end"},
    {"order by using", "write ASC or DESC"},
    {"using key", "write a plain WITH RECURSIVE, and then group its rows by the key"},
    {"search depth", "collect the path in a list, and order by that"},
    {"search breadth", "count the depth in a column, and order by that"},
    {"cycle", "collect the path in a list, and add WHERE NOT list_contains(path, id)"},
    {"lateral view", "write FROM t, UNNEST(array) AS u(x)"},
    {"cross apply", "write CROSS JOIN LATERAL"},
    {"outer apply", "write LEFT JOIN LATERAL (...) ON true"},
    {"rows from", "write several UNNESTs in a select list"},
    {"connect by", "write WITH RECURSIVE"},
    {"minus", "write EXCEPT"},
    {"if not exists", "write CREATE OR REPLACE"},
    {"partitioned by", "write COPY (...) TO 'DIRECTORY' (PARTITION_BY (a))"},
    {"metadata", "select the column in the string of the source; see rainstorm help kafka"},
    {"returning", "cast the result"},
    {"emit", "write COPY (...) TO 'SINK changes=weights' for each change, or group by a window for final results"},
    {"at local", "write AT TIME ZONE with the name of a zone"},
    {"year to month", "write INTERVAL '1 year 2 months'"},
    {"day to second", "write INTERVAL '1 day 02:03:04'"},
    {"day to hour", "write INTERVAL '1 day 2 hours'"},
    {"hour to minute", "write INTERVAL '1 hour 30 minutes'"},
    {"multiset", "use a list"},
    {"@>", "write list_has_all(a, b), or compare the members of JSON with ->>"},
    {"<@", "write list_has_all(b, a)"},
    {"&&", "write AND for conditions, or list_has_any(a, b) for arrays"},
    {"#>", "write json_extract(json, '$.a.b')"},
    {"$ $", "put text in single quotes, and double each quote within it"},
};

// Each word is a function. A star at either end of one stands for any letters, and the first match counts.
constexpr Unsupported kUnsupportedFunctions[] = {
    {"cumulate",
     "write tumble(t, time, STEP), and then sum(...) OVER (PARTITION BY date(window_start) ORDER BY window_start)"},
    {"dateadd timestampadd adddate add_days", "write TIME + n * INTERVAL 1 DAY"},
    {"timestampdiff", "write date_diff('day', from, to), or date_sub for whole units"},
    {"date_format from_unixtime", "write strftime(time, '%Y-%m-%d'), with to_timestamp(seconds) for a number"},
    {"unix_timestamp", "write epoch(time)"},
    {"to_timestamp_ltz", "write epoch_ms(milliseconds)"},
    {"convert_tz", "write TIME AT TIME ZONE 'Europe/Oslo'"},
    {"make_interval", "write to_years(a) + to_months(b) + to_days(c)"},
    {"make_timestamptz", "write make_timestamp(...) AT TIME ZONE 'Europe/Oslo'"},
    {"justify_* normalized_interval", "take the parts with extract(day FROM interval)"},
    {"clock_timestamp timeofday current_row_timestamp current_watermark",
     "a replay must repeat each value, so use now() or a time of the row"},
    {"julian millennium era epoch_ns nanosecond timezone_hour timezone_minute",
     "compute it from year(time) or epoch_us(time)"},
    {"to_number", "write CAST(replace(text, ',', '') AS DECIMAL(18, 2)), or amount(text)"},
    {"encode decode", "write hex(x), unhex(x), to_base64(x) or from_base64(x); for Flink's DECODE, write CASE"},
    {"overlay", "write left(text, n) || new || substring(text, m)"},
    {"locate charindex position_regex regexp_instr", "write strpos(text, part)"},
    {"regexp_match regexp_substr regexp", "write regexp_extract(text, pattern), or regexp_matches for a test"},
    {"split_index", "write split_part(text, separator, n), which counts from 1"},
    {"parse_url parse_path parse_filename parse_dirname parse_dirpath",
     "write regexp_extract(text, pattern, 1), or split_part"},
    {"nfc_normalize normalize", "write strip_accents(text) to compare letters in any form"},
    {"damerau_levenshtein soundex metaphone similarity difference",
     "use levenshtein, jaro_winkler_similarity or jaccard"},
    {"bar", "write repeat('#', n)"},
    {"format_bytes formatreadablesize formatreadabledecimalsize pg_size_pretty",
     "write format('{:.1f} MiB', bytes / 1048576)"},
    {"quote_ident quote_literal quote_nullable", "write '''' || replace(text, '''', '''''') || ''''"},
    {"sha224 sha384 sha512 sha2 md5_number* digest crc32 hash_code", "use md5, sha1, sha256 or hash"},
    {"bit_length", "write 8 * strlen(text)"},
    {"*_grapheme", "use the function without _grapheme, which counts code points"},
    {"round_even roundbankers", "use round(x, places), which rounds half away from zero"},
    {"truncate div", "write trunc(x), or a // b"},
    {"gamma lgamma", "use factorial(n) for whole numbers"},
    {"asinh acosh atanh sind cosd tand", "compute it with ln, sqrt, sin, cos and radians"},
    {"setseed rand_integer", "write floor(random() * n); the job stores its own seed"},
    {"nextval currval uuidv7", "write row_number() OVER (), or uuid()"},
    {"try", "use try_cast or try_strptime, and nullif(DIVISOR, 0)"},
    {"iif iff nvl2", "write CASE WHEN ... THEN ... ELSE ... END"},
    {"isnull", "write x IS NULL, or coalesce(x, y)"},
    {"pg_typeof", "write typeof(x), or DESCRIBE before the query"},
    {"array", "write (SELECT list(x ORDER BY y) FROM ...)"},
    {"bit_and bit_or bit_xor", "write list_reduce(list(x), (a, b) -> a & b)"},
    {"mad", "compute median(x) OVER () in a subquery, and then median(abs(x - m))"},
    {"entropy", "count each value in a subquery, and then write -sum(p * log2(p))"},
    {"sem", "write stddev(x) / sqrt(count(x))"},
    {"kurtosis_pop", "use kurtosis(x)"},
    {"fsum favg kahan_sum sumkahan", "use sum and avg, which do not lose precision"},
    {"approx_top_k histogram_* equi_width_bins", "group by the value or by width_bucket, and count the rows"},
    {"reservoir_quantile percentile", "use quantile_cont or approx_quantile"},
    {"arg_max_null arg_min_null", "write arg_max({'v': x}, y).v"},
    {"collect", "use list(x) or histogram(x)"},
    {"fill", "write last_value(x IGNORE NULLS) OVER (ORDER BY t)"},
    {"list_zip array_zip",
     "write several UNNESTs in a select list, or list_transform(a, (x, i) -> {'a': x, 'b': b[i]})"},
    {"array_join", "write array_to_string(array, separator)"},
    {"array_pop_back array_pop_front trim_array", "write array[:-2] or array[2:]"},
    {"list_* array_*", "combine list_transform, list_filter and list_reduce, or UNNEST the array and use an aggregate"},
    {"map_* str_to_map", "combine map_entries, list_filter and map_from_entries"},
    {"struct_* union_*", "write {'name': value} to make a struct, and x.name to read one"},
    {"json_each json_each_text json_tree jsonb_each*",
     "write UNNEST(json_keys(x)) AS u(k), and then json_extract(x, k)"},
    {"json_array_elements* jsonb_array_elements*", "write UNNEST(x::JSON)"},
    {"json_exists json_contains", "write json_extract(x, path) IS NOT NULL, or compare that value"},
    {"from_json* json_transform* json_to_record* json_populate_record*", "write CAST(x AS STRUCT(a integer, b text))"},
    {"json_* jsonb_* to_jsonb", "use json_extract, json_object, json_array, json_keys and to_json"},
    {"st_*", "compute distances with sin, cos and radians, or pass the rows through a program"},
    {"pg_* duckdb_* pragma_* current_* version glob query query_table",
     "there is no catalog; use SHOW TABLES and DESCRIBE"},
};

// Returns the end of the phrase if it begins at this offset, and otherwise 0.
size_t end_of_phrase(const char* words, std::string_view script, size_t at) {
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    const rows::Lexeme token = next_lexeme(script, at, rows::Dialect::kSql);
    const std::string_view typed = script.substr(token.begin, word.size());
    const bool is_sign = !absl::ascii_isalpha(static_cast<unsigned char>(word[0]));
    if (word != (is_sign ? std::string(typed) : token.keyword)) return 0;
    at = token.begin + word.size();
  }
  return at;
}
}  // namespace

// A word that the parser does not know is usually taken for a name, so it may fail only at the next token.
Status with_named_feature(const Status& error, std::string_view script) {
  constexpr size_t kTokensBefore = 3;
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  if (!placed || absl::StrContains(placed->message, "not supported")) return error;
  std::vector<size_t> begins;
  for (rows::Lexeme token = next_lexeme(script, 0, rows::Dialect::kSql);
       token.kind != rows::Lexeme::Kind::kEnd && token.begin <= placed->offset;
       token = next_lexeme(script, token.end, rows::Dialect::kSql))
    begins.push_back(token.begin);
  for (size_t i = begins.size() - std::min(begins.size(), kTokensBefore + 1); i < begins.size(); ++i) {
    for (const auto& [words, next] : kUnsupportedSyntax) {
      const size_t end = end_of_phrase(words, script, begins[i]);
      if (end > 0 && next_lexeme(script, end, rows::Dialect::kSql).begin >= placed->offset)
        return rows::expression_error(begins[i], absl::AsciiStrToUpper(words) + " is not supported", next);
    }
  }
  return error;
}

std::string_view advice_for_function(std::string_view lower_case) {
  for (const auto& [words, next] : kUnsupportedFunctions) {
    for (const absl::string_view each : absl::StrSplit(words, ' ')) {
      const std::string_view word(each.data(), each.size());
      const bool matches = word.ends_with('*')     ? lower_case.starts_with(word.substr(0, word.size() - 1))
                           : word.starts_with('*') ? lower_case.ends_with(word.substr(1))
                                                   : lower_case == word;
      if (matches) return next;
    }
  }
  return {};
}
}  // namespace rs::sql
