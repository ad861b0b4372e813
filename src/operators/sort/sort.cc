// sort: always the program, which merges on disk what exceeds its share of the memory.
#include <string>
#include <vector>

#include "operators/descriptor.h"
#include "operators/options.h"
#include "operators/parse_words.h"

namespace rs {
namespace {
std::vector<std::string> sort_spill_options(uint64_t memory_bytes, const std::string& directory) {
  std::vector<std::string> options;
  if (!directory.empty()) options.push_back("--temporary-directory=" + directory);
  options.push_back("--buffer-size=" + std::to_string(memory_bytes) + "b");
  return options;
}

// It reads the stage before it and writes to the one after it. Long options are sort's own to check.
StatusOr<ParsedVerb> parse_sort(const VerbCall& call) {
  const VerbWords argv = call.argv;
  Options options = read_options(argv.subspan(1), "bcCdfghiMnrRsuVmzk:t:S:T:o:");
  std::erase(options.operands, "-");
  if (options.has('z') || options.unknown.starts_with("--z")) return wrong_end("sort");
  if (options.has('o'))
    return wrong_use("sort", "its output goes to the next stage, not to a file", "sort > file:PATH");
  if (options.unknown.empty() && !options.operands.empty())
    return wrong_use("sort", "it reads from the previous stage, not from the file `" + options.operands.front() + "`",
                     "file:PATH | sort");
  StandIn sort{.argv = {argv.begin(), argv.end()},
               .why = "the system's sort, within --memory",
               .spill_options = sort_spill_options};
  if (argv.size() == 1) sort.spark = "lines = sort_lines(lines)";
  if (argv.size() == 2 && argv[1] == "-r") sort.spark = "lines = sort_lines(lines, ascending=False)";
  return sort;
}
}  // namespace

OperatorDescriptor describe_sort() {
  return {.verbs = {{.name = "sort",
                     .example = {"sort", "-r"},
                     .traits = {.keys = KeyEffect::kDrops},
                     .parse = parse_sort,
                     .columns = ColumnRule::kKeeps}},
          .help = {{"sort [OPTIONS]", "like LC_ALL=C sort; not with --state"}}};
}
}  // namespace rs
