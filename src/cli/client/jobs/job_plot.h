// How the stages of a job did over time, as a picture: the tuples/s of the average task, the marks between which they
// are to be, and the number of tasks. Pure.
#pragma once
#include <string>
#include <vector>

namespace rs {
// An SVG of the lines of the job's leader, in the order of time. Empty: they hold no rates.
std::string job_plot(const std::vector<std::string>& lines);
}  // namespace rs
