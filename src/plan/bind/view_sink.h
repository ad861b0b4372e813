// Plans the rows of a view: sink.
#pragma once
#include "plan/bind/bind_sink.h"

namespace rs {
// Sets layout->view, and ends the program with lines that have a weight, a space and the row as a JSON object.
Status bind_view_sink(const JobSpec& job, const Edge& edge, const SinkRows& rows, SinkLayout* layout);
}  // namespace rs
