#include "connectors/postgres/address.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr char kPlacementFormat = 1;

Status bad_table_path(std::string_view message) {
  return make_error(ErrorId::kBadUrl, message, {{"next", "write postgres://HOST/[DATABASE/][SCHEMA.]TABLE"}});
}

// Removes the text up to the separator from *path, if it has one.
StatusOr<std::string> take_qualifier(char separator, std::string_view* path) {
  const size_t at = path->find(separator);
  if (at == std::string_view::npos) return std::string();
  std::string name(path->substr(0, at));
  path->remove_prefix(at + 1);
  if (!is_valid_name(name)) return bad_table_path("the name of a database or schema must have 1 to 63 bytes of text");
  return name;
}
}  // namespace

StatusOr<TablePath> parse_table_path(std::string_view path) {
  if (path.find('?') != std::string_view::npos)
    return make_error(
        ErrorId::kBadUrl, "a PostgreSQL URL takes no parameters after ?",
        {{"next", "put settings such as sslmode into a named connection, or use PGSSLMODE and the like"}});
  RS_ASSIGN_OR_RETURN(database, take_qualifier('/', &path));
  RS_ASSIGN_OR_RETURN(schema, take_qualifier('.', &path));
  if (path.empty()) return bad_table_path("the URL names no table");
  if (path.find_first_of("/.") != std::string_view::npos) return bad_table_path("the URL has too many parts");
  if (!is_valid_name(path)) return bad_table_path("the name of a table must have at most 63 bytes of text");
  if (path == kProgressTable) return bad_table_path("the table rainstorm_progress is reserved");
  return TablePath{std::move(database), {std::move(schema), std::string(path)}};
}

std::string encode_placement(const Placement& placement) {
  RS_CHECK(is_valid_name(placement.schema), "the schema has been found");
  std::string bytes = {kPlacementFormat, placement.creates_table ? '\1' : '\0'};
  put_string(&bytes, placement.schema);
  return bytes;
}

StatusOr<Placement> decode_placement(std::string_view bytes) {
  ByteReader in(bytes);
  const char format = in.fixed<char>();
  const auto creates_table = in.fixed<uint8_t>();
  Placement placement{std::string(in.string()), creates_table == 1};
  if (format == kPlacementFormat && creates_table <= 1 && in.ok() && in.done() && is_valid_name(placement.schema))
    return placement;
  return make_error(ErrorId::kStateDamaged, "could not decode the stored description of the PostgreSQL table");
}
}  // namespace rs::postgres
