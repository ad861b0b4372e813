// drop, rename, pivot and unpivot.
#include <algorithm>

#include "base/rules.h"
#include "operators/project/reshape/pivot_verb.h"
#include "operators/project/reshape/reshape.h"

namespace rs {
namespace {
// Perl's and util-linux's `rename` are in PATH on many machines, and neither takes `=` or `as` as a word.
bool is_list_of_renamings(std::string_view arguments) {
  const StatusOr<std::vector<rows::ListItem>> items = rows::parse_list(arguments);
  return items.ok() && std::ranges::all_of(*items, [&](const rows::ListItem& item) {
           const std::string_view typed = arguments.substr(item.begin, item.end - item.begin);
           return item.name && (typed.find(" = ") != typed.npos || typed.find(" as ") != typed.npos);
         });
}

std::vector<VerbDescriptor> reshaping_verbs() {
  return {{.name = "drop",
           .type = VerbType::kProject,
           .example = {"drop", "a"},
           .columns = ColumnRule::kNames,
           .plan_rows = reshape::plan_drop},
          {.name = "rename",
           .type = VerbType::kProject,
           .example = {"rename", "text = line"},
           .columns = ColumnRule::kNames,
           .plan_rows = reshape::plan_rename,
           .is_unambiguous = is_list_of_renamings},
          {.name = "pivot",
           .type = VerbType::kPivot,
           .example = {"pivot", "line"},
           .traits = StatsSpec::kTraits,
           .columns = ColumnRule::kComputes,
           .column_names = reshape::names_in_pivot,
           .plan_rows = reshape::plan_pivot},
          {.name = "unpivot",
           .type = VerbType::kUnnest,
           .example = {"unpivot", "line"},
           .columns = ColumnRule::kComputes,
           .column_names = reshape::names_in_unpivot,
           .plan_rows = reshape::plan_unpivot}};
}
}  // namespace

OperatorDescriptor describe_reshape() {
  std::vector<VerbDescriptor> verbs = reshaping_verbs();
  for (VerbDescriptor& verb : verbs) {
    verb.reads_text = verb.yields_to_program = true;
    verb.rule = &Rules::has_reshaping_verbs;
  }
  return {.verbs = std::move(verbs),
          .help = {{"drop A, B", "removes columns, or members of JSON records"},
                   {"rename NEW = OLD", "renames columns; also OLD as NEW, and several with commas"},
                   {"pivot A using AGG",
                    "a column for each value of A, and a row for each key;\npivot A in (X, Y) using AGG makes only "
                    "these columns"},
                   {"unpivot A, B",
                    "a row for each of these columns, with its name and value;\nalso unpivot except A, and ... into "
                    "NAME, VALUE"}},
          .decoders = {pivot_decoder()}};
}
}  // namespace rs
