#include "node/jobs/virtual_environment.h"

#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr size_t kPipTailBytes = 1500;

// An environment contains its own absolute path, so it cannot be built elsewhere and renamed. It is built in place
// under a lock, and counts only once the file `complete` exists, which is written after everything else is durable.
constexpr char kBuildEnvironment[] = R"(
import ctypes, fcntl, hashlib, os, shutil, subprocess, sys
cache, requirements = sys.argv[1:]
env = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
with open(requirements, errors="replace") as file:
    wanted = os.path.expandvars(file.read())
settings = sorted(item for item in env.items() if item[0].startswith("PIP_"))
identity = ascii((wanted, settings, os.path.realpath(sys.executable), sys.version))
home = os.path.join(cache, hashlib.sha256(identity.encode()).hexdigest()[:24])
python = home + "/bin/python"

def attempt(*argv):
    return subprocess.run(argv, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

def run(*argv):
    done = attempt(*argv)
    if done.returncode != 0:
        shutil.rmtree(home, ignore_errors=True)
        sys.exit("\n".join(done.stdout.decode(errors="replace").strip().splitlines()[-8:]))

os.makedirs(cache, 0o700, exist_ok=True)
with open(home + ".lock", "w") as lock:
    fcntl.flock(lock, fcntl.LOCK_EX)
    if not os.path.exists(home + "/complete"):
        shutil.rmtree(home, ignore_errors=True)
        run(sys.executable, "-I", "-m", "venv", "--without-pip", home)
        pip = [sys.executable, "-I", "-m", "pip", "--python", python]
        if attempt(*pip, "--version").returncode != 0:  # The node has no pip, or one older than 22.3.
            run(python, "-I", "-m", "ensurepip")
            pip = [python, "-I", "-m", "pip"]
        run(*pip, "install", "--no-input", "--disable-pip-version-check", "-r", requirements)
        if ctypes.CDLL(None).syncfs(lock.fileno()) != 0:
            sys.exit("could not sync " + home)
        open(home + "/complete", "w").close()
print("VIRTUAL_ENV=" + home)
print("PATH=" + home + "/bin:" + env.get("PATH", os.defpath))
)";

io::ChildSpec builder_command(const VirtualEnvironment::Order& order) {
  RS_CHECK(order.cache.starts_with('/'), "the environment is used from other directories");
  io::ChildSpec spec{.argv = {"python3", "-I", "-c", kBuildEnvironment, order.cache, order.requirements},
                     .stderr_tail_bytes = kPipTailBytes,
                     .working_directory = order.working_directory};
  for (const auto& [name, value] : order.variables) {
    spec.env.push_back(absl::StrCat(name, "=", value));
    spec.secrets.push_back(value);
  }
  return spec;
}

Status requirements_failed(const std::string& label, std::string words) {
  absl::StripAsciiWhitespace(&words);
  return make_error(
      ErrorId::kRequirements, "could not install the job's requirements",
      {{label, std::move(words)},
       {"next", "each node needs python3 with pip or ensurepip; give a corrected file with resume --requirements"}});
}
}  // namespace

VirtualEnvironment::VirtualEnvironment(const Order& order, io::Children* children)
    : builder_(children->start(builder_command(order))) {
  if (builder_.ok()) (*builder_)->close_stdin();
}

std::optional<StatusOr<std::vector<std::string>>> VirtualEnvironment::poll() {
  using Result = StatusOr<std::vector<std::string>>;
  if (!builder_.ok()) return Result(requirements_failed("why", std::string(builder_.status().message())));
  io::Child& builder = **builder_;
  std::array<char, 4096> piece{};
  StatusOr<io::ReadResult> read = builder.read(piece);
  for (; read.ok() && read->kind == io::ReadResult::Kind::kData; read = builder.read(piece))
    output_.append(piece.data(), read->size);
  if (!read.ok()) return Result(read.status());
  if (read->kind == io::ReadResult::Kind::kWait) return std::nullopt;
  const io::ChildExit exit = builder.exit();
  if (!exit.exited) return std::nullopt;
  if (exit.signal != 0) return Result(requirements_failed("why", absl::StrCat("python3 got signal ", exit.signal)));
  if (exit.code != 0) return Result(requirements_failed("pip", builder.stderr_tail()));
  std::vector<std::string> entries = absl::StrSplit(output_, '\n', absl::SkipEmpty());
  return Result(std::move(entries));
}
}  // namespace rs
