#include <string_view>

#include "cli/cli.h"
#include "format/parquet/converter.h"
#include "io/real/cgroup.h"
#include "io/real/failpoint.h"
#include "io/real/filter.h"
#include "io/real/real.h"
#include "worker/task_process.h"

int main(int argc, char** argv) {
  rs::io::prepare_process();
  rs::io::adopt_delegated_cgroup();
  rs::io::arm_failpoints();
  rs::start_converter = rs::io::start_filter;
  if (argc == 2 && std::string_view(argv[1]) == "task") return rs::run_task();  // a node starts it
  return rs::cli_main(argc, argv);
}
