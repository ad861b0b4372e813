#include "base/pending_name.h"

#include <cstddef>
#include <format>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/hash.h"

namespace rs {
namespace {
constexpr std::string_view kPendingSuffix = "__rainstorm_pending";
}  // namespace

std::string pending_name(std::string_view name) {
  constexpr size_t kMostKeptBytes = 44;
  if (name.size() <= kMostKeptBytes) return std::format("{}{}", name, kPendingSuffix);
  return std::format("v{:016x}{}", hash64(name), kPendingSuffix);
}

bool is_pending_name(std::string_view name) { return name.ends_with(kPendingSuffix); }

std::string quoted_view(const std::string& name) { return "\"" + absl::StrReplaceAll(name, {{"\"", "\"\""}}) + "\""; }

std::string preparing_statements(const std::vector<std::string>& views, const std::string& statements) {
  const auto quote = [](std::string* out, const std::string& name) { out->append(quoted_view(name)); };
  return "PREPARE VIEWS " + absl::StrJoin(views, ", ", quote) + ";\n" + statements;
}

Status failed_on_row(const std::string& message) {
  return make_error(ErrorId::kViewError, message,
                    {{"next", "write a query that accepts that row, as try_cast and nullif(divisor, 0) do"}});
}

StatusOr<bool> check_pending_views(const std::vector<std::string>& views,
                                   const std::function<std::optional<ViewHealth>(const std::string&)>& health_of) {
  bool are_healthy = true;
  for (const std::string& name : views) {
    const std::optional<ViewHealth> old = health_of(name);
    const ViewHealth copy = health_of(pending_name(absl::AsciiStrToLower(name))).value_or(ViewHealth());
    are_healthy &= copy.is_filled && copy.error.empty();
    if (!copy.error.empty() && (!old || old->error.empty() || views.size() == 1))
      return failed_on_row("the view " + name + (old ? " was not replaced: " : " was not created: ") + copy.error);
  }
  return are_healthy;
}
}  // namespace rs
