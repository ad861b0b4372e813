#include <string_view>

#include "cli/cli.h"
#include "codecs/container.h"
#include "io/out_of_memory.h"
#include "io/real/background.h"
#include "io/real/cgroup.h"
#include "io/real/failpoint.h"
#include "io/real/nameless_file.h"
#include "io/real/real.h"
#include "worker/task_process.h"

int main(int argc, char** argv) {
  rs::io::prepare_process();
  rs::io::handle_out_of_memory();
  rs::io::adopt_delegated_cgroup();
  rs::io::arm_failpoints();
  rs::open_spool_file = rs::io::open_nameless_file;
  rs::io::start_background = rs::io::start_background_thread;
  if (argc == 2 && std::string_view(argv[1]) == "task") return rs::run_task();  // a node starts it
  return rs::cli_main(argc, argv);
}
