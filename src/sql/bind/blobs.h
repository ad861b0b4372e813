// A blob is held as its Base64, so sources and sinks copy it unchanged. These calls make SQL work on its bytes.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
bool contains_blob(const DataType& type);
// True for the results of unhex(), from_base64(), encode() and decode(), whose types have another spelling than other
// texts. A cast to BLOB takes their bytes as they are, and reads no escapes.
bool is_raw_text(const Expr& value);
// Reads \x6162 as PostgreSQL does, and any other text as CAST(... AS BLOB) does.
Expr bytea_of_text(const Expr& text, bool is_trying);
// If one of these values is a blob or has some, the texts in their places become blobs.
void adapt_to_blobs(const std::vector<Expr*>& values, const PlanBuilder& builder);

// Binds a call that takes or gives a blob, if that needs more than the rules for all types.
std::optional<Expr> blob_call(const std::string& name, const std::vector<Expr>& arguments, uint32_t at,
                              PlanBuilder* builder);
}  // namespace rs::sql
