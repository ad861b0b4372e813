// The part of the JSON writer that needs no record to edit.
#pragma once
#include "rows/formats/format.h"

namespace rs::rows {
std::unique_ptr<FormatStep> make_json_columns_writer(const Write& write);  // REQUIRES: it has columns, but no objects.
void put_json_member(const Value& value, Write::Kind kind, std::string* out);
}  // namespace rs::rows
