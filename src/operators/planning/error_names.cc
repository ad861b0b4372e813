#include "operators/planning/error_names.h"

#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/fields.h"
#include "operators/verb.h"

namespace rs {
namespace {
std::vector<std::string*> names_in_errors(rows::Step* step) {
  if (auto* const unnest = std::get_if<rows::Unnest>(step)) return {&unnest->name};
  if (auto* const time = std::get_if<rows::EventTime>(step)) return {&time->name};
  if (auto* const time = std::get_if<rows::ReadTime>(step)) return {&time->name, &time->next_name};
  rows::Expression* value = nullptr;
  if (auto* const filter = std::get_if<rows::Filter>(step)) value = &filter->condition;
  if (auto* const compute = std::get_if<rows::Compute>(step)) value = &compute->value;
  std::vector<std::string*> names;
  if (value == nullptr) return names;
  for (rows::Node& node : value->nodes)
    if (node.kind == rows::Node::Kind::kColumn) names.push_back(&node.text);
  return names;
}
}  // namespace

void rename_in_errors(const std::map<std::string, std::string>& new_names, rows::Step* step) {
  for (std::string* const name : names_in_errors(step))
    if (const auto found = new_names.find(*name); found != new_names.end()) *name = found->second;
}

void clear_error_names(rows::Program* program) {
  for (rows::Step& step : program->steps)
    for (std::string* const name : names_in_errors(&step)) name->clear();
}

// The options of a verb hold its program in one piece, which is exchanged for one without the names.
std::string work_of(const OperatorSpecPtr& spec) {
  const auto* const verb = dynamic_cast<const Verb*>(spec.get());
  if (verb == nullptr) return "";
  std::string bytes = absl::StrCat(std::string(verb->form().name), " ", verb->form().version, " ");
  StructWriter options(&bytes);
  verb->write_options(options);
  if (verb->row_input().program == nullptr) return bytes;
  rows::Program program = *verb->row_input().program;
  const std::string named = write_fields(program);
  clear_error_names(&program);
  if (const size_t at = bytes.find(named); at != std::string::npos)
    bytes.replace(at, named.size(), write_fields(program));
  return bytes;
}
}  // namespace rs
