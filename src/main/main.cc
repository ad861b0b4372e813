#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "cli/cli.h"
#include "codecs/container.h"
#include "io/out_of_memory.h"
#include "io/real/background.h"
#include "io/real/cgroup.h"
#include "io/real/failpoint.h"
#include "io/real/nameless_file.h"
#include "io/real/real.h"
#include "io/surroundings.h"
#include "pgwire/backend_start.h"
#include "plan/lowering/circuits.h"
#include "rows/program/forced_batches.h"
#include "serve/backend.h"
#include "worker/task_process.h"

namespace {
// Returns false if RS_BATCHES has an unknown value.
bool force_batches_for_tests() {
  using Kind = rs::rows::ForcedBatches::Kind;
  const std::string kind = rs::io::environment("RS_BATCHES").value_or("");
  if (kind != "values" && kind != "random") return kind.empty();
  const std::string seed = rs::io::environment("RS_SEED").value_or("1");
  rs::rows::forced_batches = {kind == "values" ? Kind::kValues : Kind::kRandom,
                              static_cast<uint32_t>(std::strtoul(seed.c_str(), nullptr, 10))};
  return true;
}

// With RS_CIRCUITS=cut, tests get circuits that are cut at random.
void force_cuts_for_tests() {
  if (rs::io::environment("RS_CIRCUITS") != "cut") return;
  rs::forced_cut_seed = std::strtoull(rs::io::environment("RS_SEED").value_or("1").c_str(), nullptr, 10) | 1U << 31U;
}
}  // namespace

int main(int argc, char** argv) {
  rs::io::prepare_process();
  rs::io::handle_out_of_memory();
  rs::io::adopt_delegated_cgroup();
  rs::io::arm_failpoints();
  if (!force_batches_for_tests()) {
    std::fputs("rainstorm: RS_BATCHES must be `values` or `random`\n", stderr);
    return 2;
  }
  force_cuts_for_tests();
  rs::open_spool_file = rs::io::open_nameless_file;
  rs::io::start_background = rs::io::start_background_thread;
  if (argc == 2 && std::string_view(argv[1]) == "task") return rs::run_task();  // a node starts it
  if (argc == 2 && argv[1] == rs::pgwire::kBackendCommand) return rs::serve::run_backend();
  return rs::cli_main(argc, argv);
}
