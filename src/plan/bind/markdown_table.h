// Rows as a table of GitHub's Markdown, for COPY with FORMAT markdown. The text of a cell stays text: nothing in it
// ends the cell, or becomes emphasis, a link or HTML.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
// A csv: sink with this option writes Markdown. Only the compiler of SQL sets it. Its value has the alignment of each
// column, as `l` or `r`.
constexpr const char* kMarkdownOption = "markdown";

std::string markdown_cell(std::string_view text);

// Fails with kBadSink unless the sink is one file or standard output, and has no option of CSV.
Status check_markdown_sink(const SinkSpec& sink);
std::string markdown_header(const std::vector<std::string>& names, std::string_view alignments);  // Two lines.
// Returns the slot of each row's line. A null is written as NULL, and that word as "NULL".
rows::Slot plan_markdown_row(const std::vector<RowColumn>& columns, RowBuilder* rows);
}  // namespace rs
