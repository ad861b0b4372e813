#!/usr/bin/env tools/python
# suite dev_test: tier=rotation limit=180 label=style
"""Tests how ./dev sets up each kind of system. Stubs that take notes replace apt, CMake, podman, Docker and debootstrap."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.paths import ROOT

NOBODY = 65534
BASIC_TOOLS = "bash sh env dirname basename cat chmod cksum cmp cp id install ln mkdir nproc realpath rm tail timeout true"
VERSIONS = {"g++": "16", "cmake": "cmake version 4.4.4", "python3": "Python 3.15.1", "node": "v26.1.0", "javac": "javac 25.0.3"}
DPKG = """#!/bin/sh
for package; do :; done
case " $ABSENT " in *" $package "*) exit 1 ;; *) printf installed ;; esac
"""
NOTE = """#!/bin/sh
echo "$(basename "$0") $*" >> "$NOTES"
"""
SUDO = NOTE + 'case $1 in --preserve-env=*) shift ;; esac; exec "$@"\n'
FAILING = NOTE + "exit 100\n"
# An engine that remembers its image. Its `run` leaves what a build would, and exits with $STATUS.
ENGINE = NOTE + """case $1 in
  info) echo "$SECURITY" ;;
  image) test -e "$NOTES.$3" ;;
  build) while [ "$1" != --tag ]; do shift; done; : > "$NOTES.$2" ;;
  run)
    mkdir -p build/debian12/release/static build/debian12/packages
    echo static > build/debian12/release/static/rainstorm
    echo package > build/debian12/packages/rainstorm.deb
    exit "${STATUS:-0}" ;;
esac
"""


class Machine(unittest.TestCase):
    """A checkout that holds only the scripts, on a system whose PATH holds only basic tools and stubs."""
    system = ("debian", "12")

    def setUp(self):
        self.folder = os.path.realpath(tempfile.mkdtemp(prefix="a checkout "))
        self.addCleanup(shutil.rmtree, self.folder)
        os.chmod(self.folder, 0o777)
        self.bin = os.path.join(self.folder, "bin")
        self.notes = os.path.join(self.folder, "notes")
        os.mkdir(self.bin)
        shutil.copy(os.path.join(ROOT, "dev"), self.folder)
        for directory in ("packaging", "tools"):
            os.mkdir(os.path.join(self.folder, directory))
        for script in ("debian12", "toolchain"):
            shutil.copy(os.path.join(ROOT, "packaging", script), os.path.join(self.folder, "packaging"))
        Path(self.folder, "os-release").write_text('ID={}\nVERSION_ID="{}"\n'.format(*self.system))
        for tool in BASIC_TOOLS.split():
            os.symlink(shutil.which(tool), os.path.join(self.bin, tool))
        self.install("dpkg-query", DPKG)
        self.install("apt-get", NOTE)
        for tool, version in VERSIONS.items():
            self.install_version(tool, version)

    def install_version(self, tool, version):
        self.install(tool, NOTE.replace("\n", f'\ncase $1 in -dumpversion | --version) echo {version}; exit ;; esac\n', 1))

    def install(self, name, script):
        path = os.path.join(self.bin, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(script)
        os.chmod(path, 0o755)

    def dev(self, *arguments, absent="", user=None, **variables):
        """Runs ./dev with the stubs alone on PATH: (exit code, stderr, what the stubs were asked)."""
        Path(self.notes).unlink(missing_ok=True)
        variables |= {"PATH": self.bin, "ABSENT": absent, "NOTES": self.notes, "HOME": self.folder,
                      "RS_OS_RELEASE": os.path.join(self.folder, "os-release")}
        done = subprocess.run([os.path.join(self.folder, "dev"), *arguments], capture_output=True, text=True, user=user,
                              stdin=subprocess.DEVNULL, env=variables)
        return done.returncode, done.stderr, self.asked()

    def asked(self):
        if not os.path.exists(self.notes):
            return []
        with open(self.notes, encoding="utf-8") as file:
            return file.read().splitlines()

    @property
    def person(self):
        return NOBODY if os.geteuid() == 0 else None

    def warnings_option(self, **variables):
        configure, _build = self.dev("build", **variables)[2]
        return [word for word in configure.split() if "RS_WERROR" in word]


class Debian12(Machine):
    def test_a_complete_machine_is_left_alone(self):
        self.assertEqual(self.dev("setup"), (0, "", []))

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_installs_only_what_is_missing(self):
        code, _, asked = self.dev("setup", absent="ninja-build libre2-dev")
        self.assertEqual(code, 0)
        self.assertEqual(asked, ["apt-get update -qq",
                                 "apt-get install -y --no-install-recommends ninja-build libre2-dev"])

    def test_a_person_installs_by_sudo(self):
        self.install("sudo", SUDO)
        code, _, asked = self.dev("setup", absent="ccache", user=self.person)
        self.assertEqual(code, 0)
        self.assertIn("apt-get install -y --no-install-recommends ccache", asked)
        self.assertEqual([line.split()[0] for line in asked], ["sudo", "apt-get", "sudo", "apt-get"])

    def test_an_interrupted_installation_is_completed_first(self):
        self.install("sudo", SUDO)
        self.install("dpkg", NOTE.replace("\n", '\ncase $1 in --audit) echo "unpacked: ccache"; exit ;; esac\n', 1))
        code, _, asked = self.dev("setup", absent="ccache", user=self.person)
        self.assertEqual(code, 0)
        self.assertEqual([line for line in asked if not line.startswith("sudo")],
                         ["dpkg --configure -a", "apt-get update -qq", "apt-get install -y --no-install-recommends ccache"])

    def test_without_root_and_sudo_it_says_what_to_run_and_stops(self):
        for command in ("setup", "build", "demo", "test"):
            code, told, asked = self.dev(command, absent="ccache ninja-build", user=self.person)
            self.assertEqual((code, asked), (1, []))
            self.assertEqual(told, "dev: needs root or sudo; as root: "
                                   "apt-get install -y --no-install-recommends ninja-build ccache\n")

    def test_a_packager_that_fails_is_said(self):
        self.install("sudo", SUDO)
        self.install("apt-get", FAILING)
        code, told, _ = self.dev("setup", absent="ccache", user=self.person)
        self.assertEqual(code, 1)
        self.assertIn("could not install the packages; as root: apt-get install", told)

    def test_warnings_are_errors_only_with_the_compiler_of_ci(self):
        self.assertEqual(self.warnings_option(), ["-DRS_WERROR=ON"])
        self.assertEqual(self.warnings_option(CXX="g++-17"), ["-DRS_WERROR=OFF"])
        self.assertEqual(self.warnings_option(RS_WERROR="OFF"), ["-DRS_WERROR=OFF"])

    def test_older_tools_are_named_or_come_from_conda_forge(self):
        for tool, version in (("g++", "12"), ("python3", "Python 3.9.18"), ("cmake", "cmake version 5.0.0")):
            self.install_version(tool, version)
        code, told, _ = self.dev("setup")
        self.assertEqual(code, 1)
        self.assertIn("needs GCC 16, Python 3.15. Install that, or put micromamba on PATH", told)
        self.install("sed", "#!/bin/sh\n")
        self.install("micromamba", NOTE)
        code, _, asked = self.dev("setup")
        self.assertEqual((code, [line.split()[-1] for line in asked]), (0, ["gxx_impl_linux-64=16", "python=3.15"]))
        self.assertIn("--sysroot=/ ", Path(self.folder, "build/toolchain/bin/g++").read_text())

    def test_an_unknown_command_shows_the_help(self):
        code, told, _ = self.dev("instal")
        self.assertEqual(code, 2)
        self.assertIn("no command 'instal'", told)
        self.assertIn("setup", told)


class Debian13(Machine):
    system = ("debian", "13")

    def test_it_installs_the_packages_of_its_release(self):
        self.install("sudo", SUDO)
        _, _, asked = self.dev("setup", absent="libboost1.81-dev libboost1.83-dev clang-22", user=self.person)
        self.assertEqual(asked[-1], "apt-get install -y --no-install-recommends libboost1.83-dev")

    def test_warnings_are_not_errors_unless_requested(self):
        self.assertEqual(self.warnings_option(), ["-DRS_WERROR=OFF"])
        self.assertEqual(self.warnings_option(RS_WERROR="ON"), ["-DRS_WERROR=ON"])

    def test_tidy_names_what_it_skips_and_runs_the_rest(self):
        self.install("../tools/tidy", NOTE)
        self.install("../tools/lint", NOTE)
        code, told, asked = self.dev("tidy")
        self.assertEqual((code, asked), (0, ["tidy ", "lint python", "lint typescript"]))
        self.assertIn("SKIPPED on Debian 13: clang-format", told)
        self.install("../tools/tidy", FAILING)
        self.assertNotEqual(self.dev("tidy")[0], 0)

    def test_commands_that_need_clang_point_to_the_environment(self):
        for command in ("tidy --fix", "tidy --full", "test --ci", "test --all", "test --long", "build asan", "fuzz"):
            code, told, asked = self.dev(*command.split())
            self.assertEqual((code, asked), (1, []))
            self.assertIn("set RS_ENVIRONMENT=auto", told)
        self.install("uname", "#!/bin/sh\necho Linux x86_64\n")
        self.install("micromamba", NOTE)
        self.install("podman", ENGINE)
        code, _, asked = self.dev("tidy", "--fix", RS_ENVIRONMENT="auto")
        self.assertEqual(code, 0)
        self.assertRegex(asked[-1], "^podman run .* --inside ./dev tidy --fix$")


class OtherSystem(Machine):
    system = ("ubuntu", "24.04")

    def setUp(self):
        super().setUp()
        self.install("uname", "#!/bin/sh\necho Linux x86_64\n")
        self.install("../packaging/debian-root", NOTE)
        self.install("micromamba", NOTE)
        self.uid = self.person or os.geteuid()

    def read(self, name):
        return Path(self.folder, name).read_text()

    def test_podman_runs_the_command_as_the_user_and_leaves_the_static_binary(self):
        self.install("podman", ENGINE)
        self.install("docker", ENGINE)
        code, _, asked = self.dev("demo", "--live", user=self.person)
        self.assertEqual(code, 0)
        self.assertEqual([line.split()[:2] for line in asked], [["podman", step] for step in ("info", "image", "build", "run")])
        for part in ("--userns keep-id", f"--volume {self.folder}:{self.folder} ",
                     f"--volume {self.folder}/build/debian12:{self.folder}/build ", f"--volume {self.folder}/.cache/ccache:"):
            self.assertIn(part, asked[-1])
        self.assertTrue(asked[-1].endswith("--inside ./dev demo --live"))
        self.assertEqual(self.read("build/release/rainstorm"), "static\n")
        self.assertEqual(self.read("build/packages/rainstorm.deb"), "package\n")
        self.assertEqual(Path(self.folder, "build/release/rainstorm").stat().st_uid, self.uid)

    def test_the_image_has_the_packages_of_the_command_and_is_reused(self):
        for tool, script in (("podman", ENGINE), ("mvn", NOTE)):
            self.install(tool, script)

        def builds_an_image(*command):
            return any(line.startswith("podman build") for line in self.dev(*command)[2])
        self.assertTrue(builds_an_image("build"))
        self.assertRegex(self.read("build/debian12/image/Dockerfile"), r"^FROM debian:12\nRUN .* ninja-build .* libboost1\.81-dev ")
        self.assertFalse(builds_an_image("build"))
        self.assertTrue(builds_an_image("bench", "connectors"))
        self.assertIn(" maven ", self.read("build/debian12/image/Dockerfile"))

    def test_docker_is_used_if_podman_does_not_work(self):
        self.install("podman", FAILING)
        self.install("docker", ENGINE)
        self.assertRegex(self.dev("test", user=self.person)[2][-1], f"^docker run .*--user {self.uid}:")

    def test_a_rootless_docker_runs_as_its_own_root(self):
        self.install("docker", ENGINE)
        self.assertRegex(self.dev("test", user=self.person, SECURITY="[name=rootless]")[2][-1], "^docker run (?!.*--user)")

    def test_failed_tests_keep_their_exit_code_and_the_binary(self):
        self.install("docker", ENGINE)
        self.assertEqual(self.dev("test", STATUS="8")[0], 8)
        self.assertEqual(self.read("build/release/rainstorm"), "static\n")

    def test_an_image_that_cannot_be_built_is_reported(self):
        self.install("docker", NOTE + 'test "$1" = info\n')
        code, told, asked = self.dev("build")
        self.assertEqual((code, asked[-1].split()[1]), (1, "build"))
        self.assertIn("docker could not create the image", told)

    def test_proxies_and_authorities_are_passed_on_but_not_on_a_command_line(self):
        self.install("podman", ENGINE)
        Path(self.folder, "authorities").write_text("certificate")
        _, _, asked = self.dev("build", http_proxy="http://ada:secret@127.0.0.1:9", UNRELATED="private",
                               NODE_EXTRA_CA_CERTS=os.path.join(self.folder, "authorities"))
        self.assertNotIn("secret", "".join(asked))
        self.assertIn("--build-arg http_proxy ", "".join(asked))
        settings = self.read("build/debian12/home/settings")
        self.assertIn("export http_proxy=http://ada:secret@127.0.0.1:9\n", settings)
        self.assertNotIn("private", settings)
        self.assertEqual(self.read("build/debian12/home/NODE_EXTRA_CA_CERTS.crt"), "certificate")

    def test_a_docker_client_without_an_engine_leads_to_debootstrap(self):
        for tool, script in (("docker", FAILING), ("sudo", SUDO), ("debootstrap", NOTE)):
            self.install(tool, script)
        code, told, asked = self.dev("build", user=self.person)
        self.assertEqual((code, told), (0, "dev: using a Debian 12 environment, through debootstrap\n"))
        self.assertIn(f"\ndebian-root bookworm /var/cache/rainstorm/debian12 {self.folder}:{self.folder} ", "\n".join(asked))
        self.assertRegex(asked[-1], f"setpriv --reuid {self.uid} .* --inside ./dev build$")

    def test_apt_installs_a_missing_debootstrap(self):
        self.install("sudo", SUDO)
        code, _, asked = self.dev("build", user=self.person)
        self.assertEqual(code, 0)
        self.assertIn("apt-get install -y -qq --no-install-recommends debootstrap debian-archive-keyring", asked)

    def assert_refused(self, reason, **variables):
        code, told, asked = self.dev("demo", user=self.person, **variables)
        self.assertEqual(code, 1)
        self.assertIn(reason, told)
        self.assertNotIn("debian-root", "".join(asked))

    def test_without_apt_it_names_what_to_install(self):
        self.install("sudo", SUDO)
        os.remove(os.path.join(self.bin, "apt-get"))
        self.assert_refused("needs podman, Docker or debootstrap; install one of them")

    def test_without_root_it_recommends_podman(self):
        self.assert_refused("Ask for podman")
        self.install("sudo", FAILING)
        self.assert_refused("Ask for podman")

    def test_the_environment_needs_micromamba(self):
        os.remove(os.path.join(self.bin, "micromamba"))
        self.assert_refused("needs micromamba on PATH")

    def test_another_architecture_is_refused(self):
        self.install("uname", "#!/bin/sh\necho Linux aarch64\n")
        self.assert_refused("this machine is Linux aarch64, and RainStorm builds on x86-64 Linux")

    def test_a_method_that_is_named_must_exist_and_work(self):
        self.assert_refused("`docker info` fails", RS_ENVIRONMENT="docker")
        self.assert_refused("it must be auto, podman, docker or debootstrap", RS_ENVIRONMENT="lxc")


if __name__ == "__main__":
    unittest.main()
