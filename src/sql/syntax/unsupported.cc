#include "sql/syntax/unsupported.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "re2/re2.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"

namespace rs::sql {
namespace {
// test/sql/dialects/hints.txt follows each piece of advice, and compares the result with that of DuckDB.
struct Unsupported {
  const char* words;
  std::string_view next;
};

struct UnsupportedSyntax {
  std::string_view feature;
  const char* pattern;  // It matches from the start of a token, in any case, up to the place where the parser fails.
  std::string_view next;
};

constexpr UnsupportedSyntax kUnsupportedSyntax[] = {
    {"MATCH_RECOGNIZE", R"re(match_recognize\s*\(?\s*\w*\s*\w*)re",
     "write one join within a span of time for each step, as in docs/guides/funnels.md"},
    {"FOR UPDATE or FOR SHARE", R"re(for\s+(update|share|no|key)\b)re", "remove it; a job only reads its tables"},
    {"a sample", R"re(using\s+sample|tablesample)re", "write WHERE random() < 0.1, or ORDER BY random() LIMIT 100"},
    {"POSITIONAL JOIN", R"re(positional\s+join)re",
     "number the rows of both tables with row_number() OVER (), and write a FULL JOIN on that"},
    {"GLOB", R"re(glob\b)re", "write LIKE with % and _, or regexp_full_match(text, pattern)"},
    {"the operator ~~", R"re(!?~~[~*]?)re", "write LIKE, ILIKE or NOT LIKE"},
    {"COLLATE", R"re(collate\b)re", "compare lower(text), or lower(strip_accents(text))"},
    {"ISNULL or NOTNULL", R"re((is|not)null\b|not\s+null\s*(,|from\b|$))re", "write IS NULL or IS NOT NULL"},
    {"IS UNKNOWN", R"re(is\s+(not\s+)?unknown)re", "write IS NULL or IS NOT NULL"},
    {"IS JSON", R"re(is\s+(not\s+)?json)re", "write json_valid(text)"},
    {"BETWEEN SYMMETRIC", R"re(between\s+symmetric)re", "write (x BETWEEN a AND b OR x BETWEEN b AND a)"},
    {"BETWEEN ASYMMETRIC", R"re(between\s+asymmetric)re", "write x BETWEEN a AND b"},
    {"OVERLAPS", R"re(overlaps\b)re", "write (start1 < end2 AND start2 < end1 OR start1 = start2)"},
    {"OVERLAY", R"re(placing\b)re", "write left(text, start - 1) || new || substring(text, start + count)"},
    {"FLOOR or CEIL of a time", R"re(to\s+(year|quarter|month|week|day|hour|minute|second)\s*\))re",
     "write date_trunc('hour', t), or for CEIL date_trunc('hour', t - INTERVAL 1 MICROSECOND) + INTERVAL 1 HOUR"},
    {"an interval of several fields", R"re((year|day|hour|minute)(\s*\(\d\))?\s+to\s+\w+)re",
     "write INTERVAL '1 year 2 months', or INTERVAL '1 day 02:03:04'"},
    {"LIMIT with a percentage", R"re(percent\b)re",
     "write QUALIFY row_number() OVER (ORDER BY x) <= 0.1 * count(*) OVER ()"},
    {"SELECT TOP", R"re(select\s+top\b)re", "write LIMIT 10 at the end"},
    {"ORDER BY ... USING", R"re(using\s*[<>])re", "write ASC or DESC"},
    {"WITH ROLLUP", R"re(with\s+rollup)re", "write GROUP BY ROLLUP (a, b)"},
    {"WITH CUBE", R"re(with\s+cube)re", "write GROUP BY CUBE (a, b)"},
    {"USING KEY", R"re(using\s+key)re", "write a plain WITH RECURSIVE, and then group its rows by the key"},
    {"SEARCH", R"re(search\s+(depth|breadth))re", "collect the path or the depth in a column, and order by that"},
    {"CYCLE", R"re(cycle\s+\w+)re", "collect the path in a list, and add WHERE NOT list_contains(path, id)"},
    {"a statement within WITH", R"re(\(\s*(insert|update|delete)\b)re",
     "a job only reads its tables; write results with COPY ... TO 'SINK'"},
    {"FROM FIRST", R"re(from\s+first\s+(over|ignore|respect)\s*\(?)re", "omit it"},
    {"FROM LAST", R"re(from\s+last\s+(over|ignore|respect)\s*\(?)re", "reverse both the order and the frame in OVER"},
    {"ORDER BY among the arguments of a ranking function", R"re((row_number|\w*rank|cume_dist)\s*\(\s*order)re",
     "put it in OVER, where it orders the whole partition"},
    {"ROWS FROM", R"re(rows\s+from)re", "write UNNEST(a, b)"},
    {"AT (VERSION or TIMESTAMP)", R"re(at\s*\(\s*(version|timestamp))re", "read the files of that version"},
    {"AT LOCAL", R"re(at\s+local)re", "write AT TIME ZONE with the name of a zone"},
    {"IF NOT EXISTS", R"re(if\s+not\s+exists)re", "omit it; to replace a definition, write CREATE OR REPLACE"},
    {"PARTITIONED BY", R"re(partitioned\s+by)re", "write COPY (...) TO 'DIRECTORY' (PARTITION_BY (a))"},
    {"a METADATA column", R"re(metadata\b)re",
     "add format=envelope to the string of the source; see rainstorm help connectors"},
    {"SET VARIABLE", R"re(set\s+variable)re", "write CREATE MACRO name() AS VALUE"},
    {"this setting of Flink", R"re(set\s+'table\.exec\.state\.ttl)re", "write SET state_ttl = '1 day'"},
    {"this setting of Flink", R"re(set\s+'table\.exec\.source\.idle)re", "write SET idle_timeout = '10 seconds'"},
    {"a setting of Flink", R"re(set\s+')re",
     "see the settings in rainstorm help statements, and the options in rainstorm help run"},
    {"KEY ... VALUE in a call", R"re(key\s+'|value\b)re", "write json_object('a', 1, 'b', 2)"},
    {"RETURNING, ON EMPTY, ON ERROR or WRAPPER",
     R"re(returning\b|(default\s+\S+|\w+)\s+on\s+(empty|error|null)|with(out)?\s+(\w+\s+)*wrapper)re",
     "use a cast and coalesce around the call"},
    {"MAP[...]", R"re(map\s*\[[^,\]]*)re", "write MAP {'a': 1, 'b': 2}"},
    {"a type with angle brackets", R"re((array|map|row|multiset)\s*<)re",
     "write INTEGER[], MAP(TEXT, INTEGER) or STRUCT(a INTEGER)"},
    {"WITH LOCAL TIME ZONE", R"re(with\s+local)re", "write TIMESTAMPTZ"},
    {"the precision of an interval", R"re('[^']*'\s*(year|month|day|hour|minute|second)\s*\(\d)re", "omit it"},
    {"ARRAY or MULTISET after a type", R"re(as\s+\w+\s+(array|multiset)\b)re", "write INTEGER[]"},
    {"MEMBER OF", R"re(member\s+of)re", "write list_contains(array, x)"},
    {"RLIKE or REGEXP", R"re((rlike|regexp)\s)re", "write regexp_matches(text, pattern)"},
    {"the operator DIV or MOD", R"re((div|mod)\s)re", "write a // b, or a % b"},
    {"an alias after USING", R"re(using\s*\([^)]*\)\s*as\b)re", "name the columns without it"},
    {"ONLY", R"re(from\s+only\s+')re", "omit it"},
    {"GROUP BY DISTINCT", R"re(by\s+distinct)re", "list each grouping set once"},
    {"a national text", R"re(n')re", "omit the N; all text is Unicode"},
    {"the operator <->", R"re(<->)re", "write sqrt(list_sum(list_transform(a, (x, i) -> pow(x - b[i], 2))))"},
    {"the operator <=>", R"re(<=>)re",
     "write IS NOT DISTINCT FROM; for a cosine distance, write 1 - list_sum(list_transform(a, (x, i) -> x * b[i])) / "
     "sqrt(list_sum([x * x FOR x IN a]) * list_sum([x * x FOR x IN b]))"},
    {"the operator |/", R"re(\|\|?/)re", "write sqrt(x), or cbrt(x)"},
    {"this type",
     R"re((::|as\s)\s*(enum|inet|cidr|bit|varbit|bitstring|money|union|variant|geometry|xml|tsvector|oid|regclass|bignum|uhugeint|bytes|binary|varbinary|timestamp_(ltz|s|ms))\b)re",
     "use TEXT, BLOB, DECIMAL, JSON or TIMESTAMPTZ"},
    {"a literal of bits or hexadecimal digits", R"re([xb]'|0[xb][0-9a-f]+)re",
     "write the number in decimal, or unhex('4F6B') for bytes"},
    {"the operator #> or #>>", R"re(#>)re", "write json_extract(json, '$.a.b')"},
    {"the operator ?", R"re(\?[|&]?\s*('|array))re",
     "write list_contains(json_keys(x), 'a'), with list_has_any for ?| and list_has_all for ?&"},
    {"a column by its position", R"re(#\d)re", "name the columns: FROM t AS u(a, b)"},
    {"the operator #", R"re(#)re", "write xor(a, b); a comment begins with --"},
    {"the operator !", R"re(\d+\s*!([^=~]|$))re", "write factorial(n)"},
};

// Each word is a function. A star at either end of one stands for any letters, and the first match counts.
constexpr Unsupported kUnsupportedFunctions[] = {
    {"dateadd timestampadd adddate add_days", "write TIME + n * INTERVAL 1 DAY"},
    {"timestampdiff", "write date_sub('day', earlier, later), which counts whole units"},
    {"date_format from_unixtime", "write strftime(time, '%Y-%m-%d'), with to_timestamp(seconds) for a number"},
    {"current_timestamp current_time localtimestamp localtime",
     "omit the precision, or write date_trunc('second', now())"},
    {"unix_timestamp", "write floor(epoch(time))"},
    {"to_timestamp_ltz", "write to_timestamp(seconds), or to_timestamp(milliseconds / 1000)"},
    {"convert_tz",
     "write t::TIMESTAMP AT TIME ZONE 'America/Lima' AT TIME ZONE 'Europe/Oslo' to convert from the first zone"},
    {"make_interval", "write to_years(a) + to_months(b) + to_days(c)"},
    {"make_timestamptz", "write make_timestamp(...) AT TIME ZONE 'Europe/Oslo'"},
    {"justify_* normalized_interval", "compute the parts from the length, as in floor(epoch(x) / 86400) for the days"},
    {"clock_timestamp timeofday current_row_timestamp current_watermark",
     "a replay must repeat each value, so use now() or a time of the row"},
    {"julian millennium era epoch_ns nanosecond", "compute it from year(time) or epoch_us(time)"},
    {"timezone_hour timezone_minute", "write epoch(t::TIMESTAMP) - epoch(t) for the offset in seconds"},
    {"to_number", "write CAST(replace(text, ',', '') AS DECIMAL(18, 2)), or amount(text)"},
    {"encode decode", "write hex(x), unhex(x), to_base64(x) or from_base64(x); for Flink's DECODE, write CASE"},
    {"overlay", "write left(text, start - 1) || new || substring(text, start + count)"},
    {"locate charindex", "write strpos(text, part), with the text first"},
    {"position_regex regexp_instr",
     "write CASE WHEN regexp_matches(text, pattern) THEN length(regexp_split_to_array(text, pattern)[1]) + 1 WHEN text "
     "IS NOT NULL THEN 0 END"},
    {"regexp_match regexp_substr regexp",
     "write nullif(regexp_extract(text, pattern), ''), or regexp_matches for a test"},
    {"split_index", "write string_split(text, separator)[n + 1]"},
    {"parse_url parse_path parse_dirname parse_dirpath", "write regexp_extract(text, pattern, 1), or split_part"},
    {"nfc_normalize normalize", "strip_accents(text) makes all forms of a letter equal, but removes its accents"},
    {"damerau_levenshtein soundex metaphone similarity difference",
     "other measures are levenshtein, jaro_winkler_similarity and jaccard"},
    {"format_bytes formatreadablesize pg_size_pretty", "write format('{:.1f} MiB', bytes / 1048576)"},
    {"formatreadabledecimalsize", "write format('{:.1f} MB', bytes / 1000000)"},
    {"quote_ident", "write '\"' || replace(text, '\"', '\"\"') || '\"'"},
    {"quote_literal", "write '''' || replace(text, '''', '''''') || ''''"},
    {"quote_nullable", "write coalesce('''' || replace(text, '''', '''''') || '''', 'NULL')"},
    {"sha224 sha384 sha512 sha2 md5_number* digest crc32 hash_code",
     "other hash functions are md5, sha1, sha256 and hash"},
    {"bit_length", "write 8 * strlen(text)"},
    {"*_grapheme", "use the function without _grapheme, which counts code points"},
    {"round_even roundbankers",
     "write CASE WHEN abs(x - round(x, n)) * pow(10, n) = 0.5 THEN 2 * round(x * 0.5, n) ELSE round(x, n) END"},
    {"truncate", "write trunc(x), or trunc(x, 2) for two places"},
    {"div", "write a // b for whole numbers, and otherwise trunc(a / b)"},
    {"gamma", "write factorial(n - 1) for whole numbers"},
    {"lgamma", "write ln(factorial(n - 1)) for whole numbers"},
    {"asinh acosh atanh sind cosd tand", "compute it with ln, sqrt, sin, cos and radians"},
    {"setseed", "omit it; the job stores its own seed"},
    {"rand_integer", "write floor(random() * n)"},
    {"nextval currval uuidv7", "write row_number() OVER (), or uuid()"},
    {"try", "use try_cast or try_strptime, and nullif(DIVISOR, 0)"},
    {"iif iff nvl2", "write CASE WHEN ... THEN ... ELSE ... END"},
    {"isnull", "write x IS NULL, or coalesce(x, y)"},
    {"pg_typeof", "write typeof(x), or DESCRIBE before the query"},
    {"entropy", "compute the share p of each value that is not null in a subquery, and then write -sum(p * log2(p))"},
    {"sem", "write stddev_pop(x) / sqrt(count(x)), or use stddev(x) for a sample"},
    {"kurtosis_pop", "write (kurtosis(x) * (count(x) - 2) * (count(x) - 3) / (count(x) - 1) - 6) / (count(x) + 1)"},
    {"fsum favg kahan_sum sumkahan", "use sum and avg, which do not lose precision"},
    {"approx_top_k histogram_* equi_width_bins", "group by the value or by width_bucket, and count the rows"},
    {"reservoir_quantile percentile", "use quantile_cont or approx_quantile"},
    {"arg_max_null", "write arg_max({'v': x}, y).v"},
    {"arg_min_null", "write arg_min({'v': x}, y).v"},
    {"collect", "write histogram(x), or list(x) FILTER (x IS NOT NULL)"},
    {"fill", "last_value(x IGNORE NULLS) OVER (ORDER BY t) repeats the last value, but does not interpolate"},
    {"list_zip array_zip",
     "write several UNNESTs in a select list, or [{'a': a[i], 'b': b[i]} FOR i IN range(1, greatest(len(a), len(b)) + "
     "1)]"},
    {"array_join", "write array_to_string(array, separator)"},
    {"array_pop_back", "write items[:-2]"},
    {"array_pop_front", "write items[2:]"},
    {"trim_array", "write items[:-n - 1]"},
    {"list_* array_*", "combine list_transform, list_filter and list_reduce, or UNNEST the array and use an aggregate"},
    {"map_* str_to_map", "combine map_entries, list_filter and map_from_entries"},
    {"struct_* union_*", "write {'name': value} to make a struct, and x.name to read one"},
    {"json_each json_each_text json_tree jsonb_each*",
     "for the members of one object, write UNNEST(json_keys(x)) AS u(k), and then x[k]"},
    {"json_array_elements* jsonb_array_elements*", "write UNNEST(x::JSON)"},
    {"json_exists",
     "write list_contains(json_keys(x), 'a'), or json_extract(x, path) IS NOT NULL if a null does not count"},
    {"json_contains", "compare the value of json_extract(x, path)"},
    {"from_json_strict json_transform_strict json_to_record* json_populate_record*",
     "write CAST(x AS STRUCT(a integer, b text))"},
    {"json_* jsonb_* to_jsonb", "use json_extract, json_object, json_array, json_keys and to_json"},
    {"st_*", "compute distances with sin, cos and radians, or pass the rows through a program"},
    {"pg_* duckdb_* pragma_* current_* version glob query query_table",
     "there is no catalog; use SHOW TABLES and DESCRIBE"},
};

}  // namespace

// A word that the parser does not know is usually taken for a name, so it may fail only some tokens later.
Status with_named_feature(const Status& error, std::string_view script) {
  constexpr size_t kTokens = 6, kLongestMatch = 200;
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  if (!placed || absl::StrContains(placed->message, "not supported")) return error;
  std::vector<size_t> begins;
  for (rows::Lexeme token = next_lexeme(script, 0, rows::Dialect::kSql);
       token.kind != rows::Lexeme::Kind::kEnd && token.begin <= placed->offset;
       token = next_lexeme(script, token.end, rows::Dialect::kSql))
    begins.push_back(token.begin);
  for (const auto& [feature, pattern, next] : kUnsupportedSyntax) {
    const RE2 phrase(std::string("(?i)(?:") + pattern + ")\\s*");
    for (const size_t begin : std::span(begins).last(std::min(begins.size(), kTokens))) {
      const std::string_view text = script.substr(begin, kLongestMatch);
      re2::StringPiece rest(text.data(), text.size());
      if (RE2::Consume(&rest, phrase) && begin + text.size() - rest.size() >= placed->offset)
        return rows::expression_error(begin, std::string(feature) + " is not supported", next);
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
