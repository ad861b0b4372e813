#include "lifecycle/failed_lines.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/source/input_slots.h"

namespace rs {
namespace {

Status pass_lines(const GroupEdge& edge, uint32_t slot, bool skips_failed_rows, const std::vector<FailedLine>& lines,
                  FillInput* input, Spool* spool) {
  FillRoute route(edge, {.combiner = edge.output->combine, .skips_failed_rows = skips_failed_rows}, input, spool);
  for (const FailedLine& line : lines) {
    const Run all{0, static_cast<uint32_t>(line.text.size())};
    if (line.slot == slot)
      RS_RETURN_IF_ERROR(
          route.add({.text = line.text, .runs = {&all, 1}, .file = line.file, .file_name = line.file_name}));
  }
  route.finish({});
  return Ok();
}

}  // namespace

Status repair_refused(const std::string& subject, const std::string& why) {
  return make_error(ErrorId::kUpdateRefused, absl::StrCat(subject, " cannot be repaired, because ", why),
                    {{"next", "drop the view, and create it again WITH DATA or WITH NO DATA"}});
}

// A line names only its input, and so belongs to an edge only if no other edge reads that input. One that the old edge
// does not refuse whole has several rows, of which some are already in the result.
Status repair_failed_lines(const RepairedEdges& repair, const KeptErrors::FailedLines& failed, FillInput* input,
                           Spool* spool) {
  if (!failed.is_complete)
    return repair_refused(repair.subject, absl::StrCat("its failed rows were not kept: they exceed ",
                                                       kMostFailedLineBytes >> 20, " MiB, or come from a binary file"));
  std::vector<uint32_t> slots;
  for (const GroupEdge* edge : repair.old_edges) slots.push_back(slot_of_input(repair.before, edge->output->input));
  for (const FailedLine& line : failed.lines)
    if (std::ranges::count(slots, line.slot) != 1)
      return repair_refused(repair.subject, "it reads the table of its failed rows more than once");
  for (size_t i = 0; i < slots.size(); ++i) {
    FillInput applied;
    RS_RETURN_IF_ERROR(pass_lines(*repair.old_edges[i], slots[i], true, failed.lines, &applied, spool));
    if (!applied.chunks.empty()) return repair_refused(repair.subject, "it has some rows of a line that has failed");
    RS_RETURN_IF_ERROR(pass_lines(*repair.edges.at(i), slots[i], false, failed.lines, input, spool));
  }
  return Ok();
}

}  // namespace rs
