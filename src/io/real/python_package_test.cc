#include "io/real/python_package.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/real/scratch_folder.h"
#include "io/surroundings.h"

namespace rs::io {
namespace {
// Sets a variable for the duration of a test.
class ScopedVariable {
 public:
  ScopedVariable(std::string name, const std::string& value) : name_(std::move(name)), before_(environment(name_)) {
    RS_CHECK(::setenv(name_.c_str(), value.c_str(), 1) == 0, "the name is valid");
  }
  ~ScopedVariable() { before_ ? ::setenv(name_.c_str(), before_->c_str(), 1) : ::unsetenv(name_.c_str()); }

 private:
  const std::string name_;
  const std::optional<std::string> before_;
};

TEST(PythonPackage, IsUnpackedOnceAndRepaired) {
  const ScratchFolder scratch;
  const StatusOr<std::string> root = unpack_python_package({scratch / "new/cache"});
  ASSERT_TRUE(root.ok()) << root.status();
  const std::string intact = *root + "/rainstorm/__init__.py", damaged = *root + "/rainstorm/testing.py";
  const std::string content = ScratchFolder::read(damaged);
  EXPECT_NE(content.find("class Harness"), std::string::npos);
  struct stat before {};
  ASSERT_EQ(::stat(intact.c_str(), &before), 0);

  ScratchFolder::write(damaged, std::string(content.size(), '\0'));
  ASSERT_EQ(::unlink((*root + "/rainstorm/py.typed").c_str()), 0);
  EXPECT_EQ(unpack_python_package({scratch / "new/cache"}).value_or(""), *root);
  EXPECT_EQ(ScratchFolder::read(damaged), content);
  EXPECT_TRUE(std::filesystem::exists(*root + "/rainstorm/py.typed"));
  struct stat after {};
  ASSERT_EQ(::stat(intact.c_str(), &after), 0);
  EXPECT_EQ(after.st_ino, before.st_ino);
}

TEST(PythonPackage, SkipsCachesThatAreUnusableOrShared) {
  const ScratchFolder scratch;
  ScratchFolder::write(scratch / "file", "");
  std::filesystem::create_directory(scratch / "shared");
  ASSERT_EQ(::chmod((scratch / "shared").c_str(), 0777), 0);
  std::filesystem::create_directory_symlink(scratch.path(), scratch / "link");
  std::vector<std::string> caches = {scratch / "file/cache", scratch / "shared", scratch / "link", scratch / "a:b",
                                     "relative"};
  EXPECT_FALSE(unpack_python_package(caches).ok());
  caches.push_back(scratch / "good");
  EXPECT_TRUE(unpack_python_package(caches).value_or("").starts_with(scratch / "good/"));
}

TEST(PythonPackage, ComesFirstInEveryPythonPath) {
  const ScratchFolder scratch;
  const ScopedVariable cache("XDG_CACHE_HOME", scratch.path()), inherited("PYTHONPATH", "/inherited");
  const std::string root = unpack_python_package({scratch / "rainstorm/python"}).value_or("");
  const ChildSpec command = with_python_package({.argv = {"env", "PYTHONPATH=lib", "./op.py"}, .env = {"PYTHONPATH="}});
  using Words = std::vector<std::string>;
  EXPECT_EQ(command.argv, (Words{"env", "PYTHONPATH=" + root + ":lib", "./op.py"}));
  EXPECT_EQ(command.env, (Words{"PYTHONPATH=" + root + ":/inherited", "PYTHONPATH=" + root, "PYTHONUNBUFFERED="}));
}
}  // namespace
}  // namespace rs::io
