// Recognizes the `file:` inputs of a state by their content, so that a state resumes after its inputs were restored
// from a copy, or their disk was mounted anew.
#pragma once
#include <vector>

#include "engine/source/split.h"
#include "io/file.h"

namespace rs {
// Checksumming more than this would delay the start of every large job. Of the files beyond it, samples are taken.
constexpr uint64_t kDigestedBytes = 64 << 20;

// Fills in head_bytes and head_crc, at a state's first start.
Status digest_inputs(std::vector<InputFile>* files, io::Directory* directory, uint64_t budget = kDigestedBytes);

// Gives each file that still has its content the inode and time it has now. Samples suffice only if the time is
// unchanged. Other files stay as recorded, so SplitReader::unchanged() refuses them if they are needed.
void recognize_inputs(std::vector<InputFile>* files, io::Directory* directory);

// After recognize_inputs(): whether the bytes that the job reads of a file have changed. A file that has only grown, or
// is gone, has not. The change is possible if the file has a new time, and its samples are the same.
enum class InputChange { kNone, kPossible, kCertain };
InputChange change_of_input(const InputFile& file, io::Directory* directory);
}  // namespace rs
