#include "plan/programs/bundle.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "io/real/real.h"
#include "io/real/scratch_folder.h"
#include "plan/programs/shipped_path.h"

namespace rs {
namespace {
class BundleTest : public testing::Test {
 protected:
  BundleTest() {
    for (const char* unrelated : {".env", "secrets.py", "credentials.json"}) write(unrelated, "");
  }
  void write(const std::string& name, const std::string& content) {
    const std::filesystem::path path = here_ + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    io::ScratchFolder::write(path, content);
  }
  static StageSpec stage(const std::string& text) {
    const StatusOr<JobSpec> job = parse_job("hydfs:in | " + text);
    RS_CHECK(job.ok() && job->stages.size() == 1, "the text is one stage");
    return job->stages[0];
  }
  std::string paths() const {
    std::vector<std::string> all;
    for (const auto& [path, file] : bundle_.files()) all.push_back(path);
    return absl::StrJoin(all, " ");
  }
  std::string sent_with(const std::string& text) {
    StageSpec parsed = stage(text);
    EXPECT_EQ(bundle_.add_stage(&parsed), Ok());
    return paths();
  }
  std::string labels() const { return absl::StrJoin(bundle_.labels(), ", "); }
  std::string notes() const { return absl::StrJoin(bundle_.notes(), ""); }

  io::ScratchFolder scratch_;
  const std::string here_ = normal_path(scratch_ / "work");
  const std::unique_ptr<io::Directory> disk_ = io::real_directory();
  Bundle bundle_{here_, "/usr/bin:/bin", disk_.get()};
};

TEST_F(BundleTest, AScriptBringsWhatItImportsAndNothingElse) {
  write("app/main.py", "import os, helper\nfrom pkg.a import f\n# import secrets\n");
  write("app/helper.py", "import main, fast");
  write("app/fast.cpython-311-x86_64-linux-gnu.so", "");
  write("app/pkg/__init__.py", "");
  write("app/pkg/a.py", "from .sub import b");
  write("app/pkg/sub/b.py", "from .. import c");
  write("app/pkg/c.py", "");
  write("app/pkg/local_settings.py", "");
  EXPECT_EQ(sent_with("env A=1 python3 app/main.py"),
            "app/fast.cpython-311-x86_64-linux-gnu.so app/helper.py app/main.py app/pkg/__init__.py app/pkg/a.py "
            "app/pkg/c.py app/pkg/sub/b.py");
  EXPECT_TRUE(bundle_.programs().empty());
}

TEST_F(BundleTest, ModulesInlineCodeAndVerbsThatFallBack) {
  for (const char* name : {"pkg/__init__.py", "pkg/__main__.py", "patterns", "../up.awk", "x.sed"}) write(name, "");
  EXPECT_EQ(sent_with("grep -o credentials.json"), "");
  EXPECT_EQ(sent_with("python3 -m pkg"), "pkg/__init__.py pkg/__main__.py");
  sent_with("grep -f patterns");
  EXPECT_EQ(sent_with("sh -c 'awk -f ../up.awk | sed -f x.sed'"),
            "../up.awk patterns pkg/__init__.py pkg/__main__.py x.sed");
}

TEST_F(BundleTest, AHiddenFileThatAScriptLoadsStaysBehind) {
  write("op", "#!/bin/sh\n. ./.env\n. ./lib.sh\ncat credentials.json\n");
  write("lib.sh", "");
  EXPECT_EQ(sent_with("./op"), "lib.sh op");
  EXPECT_EQ(bundle_.programs(), std::vector<std::string>({"./op"}));
  EXPECT_NE(notes().find("note: .env is not sent"), std::string::npos) << notes();
}

TEST_F(BundleTest, AnInterpreterIsNotCopiedAndGetsAnAbsolutePath) {
  write("venv/bin/python", "");
  write("x.py", "");
  StageSpec parsed = stage("venv/bin/python x.py");
  ASSERT_EQ(bundle_.add_stage(&parsed), Ok());
  EXPECT_EQ(parsed.argv[0], here_ + "/venv/bin/python");
  EXPECT_EQ(paths(), "x.py");
}

TEST_F(BundleTest, AScriptWithAnAbsolutePathFindsFilesBesideIt) {
  write("x.py", "");
  write("table", "");
  EXPECT_EQ(sent_with("python3 " + here_ + "/x.py " + here_ + "/credentials.json"), here_ + "/x.py");
  ASSERT_EQ(bundle_.add_option("table"), Ok());
  EXPECT_EQ(paths(), here_ + "/table " + here_ + "/x.py table");
}

TEST_F(BundleTest, ALinkedScriptBringsTheModulesBesideItsTarget) {
  write("../real/x.py", "import helper");
  write("../real/helper.py", "");
  std::filesystem::create_symlink("../real/x.py", here_ + "/x.py");
  EXPECT_EQ(sent_with("python3 x.py"), "helper.py x.py");
}

TEST_F(BundleTest, ADirectoryGoesWithoutHiddenFilesAndLinksThatLeaveIt) {
  for (const char* name : {"d/a", "d/.git/x", "d/__pycache__/a.pyc", "d/venv/pyvenv.cfg", "d/e/b"}) write(name, "");
  std::filesystem::create_symlink("a", here_ + "/d/inside");
  std::filesystem::create_symlink("../credentials.json", here_ + "/d/outside");
  std::filesystem::create_directory_symlink("..", here_ + "/d/e/loop");
  ASSERT_EQ(bundle_.add_option(here_ + "/d/"), Ok());
  EXPECT_EQ(paths(), "d/a d/e/b d/inside");
  EXPECT_EQ(bundle_.count(), 2U);
  EXPECT_EQ(labels(), "d/ (2 files)");
  EXPECT_NE(notes().find("d/outside is not sent"), std::string::npos) << notes();
}

TEST_F(BundleTest, LimitsAndMissingFilesAreRefused) {
  EXPECT_EQ(error_id(bundle_.add_option("nothing")), ErrorId::kNoInput);
  EXPECT_EQ(error_id(bundle_.add_option("/dev/null")), ErrorId::kNoInput);
  for (size_t i = 0; i <= kMostBundleFiles; ++i) write("many/" + std::to_string(i), "");
  EXPECT_EQ(error_id(bundle_.add_option("many")), ErrorId::kBadValue);
  write("large", "");
  std::filesystem::resize_file(here_ + "/large", kMostBundleBytes + 1);
  EXPECT_EQ(error_id(Bundle(here_, "", disk_.get()).add_option("large")), ErrorId::kBadValue);
}

TEST_F(BundleTest, InAResumeAFileReplacesTheScriptOfItsName) {
  write("fixed/op", "#!/usr/bin/env python3\nimport helper");
  write("fixed/helper.py", "");
  bundle_.allow_replacing(stage("./bin/op"));
  ASSERT_EQ(bundle_.add_option("fixed/op"), Ok());
  EXPECT_EQ(paths(), "bin/helper.py bin/op");
  EXPECT_NE(labels().find("fixed/op as bin/op"), std::string::npos) << labels();
  write("op2", "");
  std::filesystem::permissions(here_ + "/op2", std::filesystem::perms::owner_all);
  ASSERT_EQ(bundle_.add_option("op2"), Ok());
  EXPECT_NE(notes().find("op2 does not replace bin/op"), std::string::npos) << notes();
}

TEST_F(BundleTest, RequirementsBringTheirLocalFiles) {
  write("req/all.txt", "-r base.txt\n--find-links=wheels  # ./secrets.py\nsecrets.py==1\n./a.whl[x]\n/opt/b.whl\n");
  for (const char* name : {"wheels/c.whl", "a.whl"}) write(name, "");
  write("req/base.txt", "-r base.txt\n");
  ASSERT_TRUE(bundle_.add_requirements("req/all.txt").ok());
  EXPECT_EQ(paths(), "a.whl base.txt wheels/c.whl");
  write("editable.txt", "-e .\n");
  EXPECT_EQ(error_id(bundle_.add_requirements("editable.txt").status()), ErrorId::kBadValue);
}
}  // namespace
}  // namespace rs
