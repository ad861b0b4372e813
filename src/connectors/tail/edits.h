// Tells an edited log from a new one by the CRCs of single lines. TailMark::last_lines holds them: first 16 samples,
// spread over the last three quarters of what was read, and then the last kLastLines lines.
#pragma once
#include <string_view>
#include <vector>

#include "connectors/tail/mark.h"
#include "io/file.h"

namespace rs {
// Updates `crcs` for `lines`, which begin `offset` bytes into the text.
void remember_lines(std::string_view lines, uint64_t offset, std::vector<uint32_t>* crcs);
// Takes the CRCs anew from `file`, up to the mark's position.
Status resample(io::File& file, TailMark* mark);
// Takes only the samples, for a position that was reached without reading the lines before it.
Status sample_unread_lines(io::File& file, TailMark* mark);
// Whether most samples occur between `start` and `position`. Lines may have been deleted from the front.
StatusOr<bool> has_samples(io::File& file, uint64_t start, uint64_t position, const TailMark& mark);
}  // namespace rs
