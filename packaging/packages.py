#!/usr/bin/env python3
"""Packs the static binary as a .deb, a .tar.gz, a wheel and an OCI image: ./dev package.

It is also pip's build backend (PEP 517).
"""
from __future__ import annotations

import base64
import contextlib
import email.utils
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

from image import write_image

ROOT = Path(__file__).resolve().parent.parent
VERSION = re.findall(r"project\(rainstorm VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
NAME = f"rainstorm-{VERSION}"
SUMMARY = "Parallel Unix pipelines with exactly-once results, even after crashes"
METADATA = f"Metadata-Version: 2.1\nName: rainstorm\nVersion: {VERSION}\nSummary: {SUMMARY}\nLicense: Apache-2.0\n"
# The Debian packages whose code is in the binary. Their licences ask that their notices go with it.
LINKED = """libabsl-dev libboost1.81-dev libbrotli-dev libbsd-dev libc6-dev libcli11-dev libedit-dev libexpat1-dev libfmt-dev
    liblmdb-dev liblz4-dev libncurses-dev libprotobuf-dev libre2-dev libsnappy-dev libspdlog-dev libssl-dev
    libxxhash-dev libyaml-cpp-dev libzstd-dev nlohmann-json3-dev zlib1g-dev""".split()
# The notices of the libraries that packaging/static-library builds. Each begins with "SOURCE VERSION, from ORIGIN".
BUILT = ["build/release/static/share/isal", *(f"build/libraries/share/{name}" for name in ("rdkafka", "pq", "curl"))]


def run(*command: str | Path) -> str:
    return subprocess.check_output(command, cwd=ROOT, text=True)


def files_of(tree: Path) -> dict[str, Path]:
    return {str(path.relative_to(tree)): path for path in sorted(tree.rglob("*")) if path.is_file()}


def library_notices() -> list[str]:
    """Returns the notice of each linked library, in the form of those in BUILT."""
    found = []
    for package in LINKED:
        source = run("dpkg-query", "-W", "-f=${source:Package} ${source:Version}\n", package).splitlines()[0]
        found.append(f"{source}, from Debian\n\n" + Path("/usr/share/doc", package, "copyright").read_text("utf-8"))
    compiler = run("g++", "-dumpfullversion").strip()  # Its runtime libraries have the same licence in each version.
    found.append(f"libstdc++ {compiler}, from GCC\n\n" + Path("/usr/share/doc/libstdc++6/copyright").read_text("utf-8"))
    return found + [(ROOT / path).read_text("utf-8") for path in BUILT]


def built_using() -> str:
    """Returns the Debian source packages whose code is in the binary, as the control field of that name."""
    sources = (re.match(r"(\S+) (\S+), from Debian\n", notice) for notice in library_notices())
    return ", ".join(sorted(f"{source[1]} (= {source[2]})" for source in sources if source))


def debian_changelog(maintainer: str) -> str:
    """Returns one entry that refers to CHANGELOG.md. It has the date of that file, so that rebuilding does not change it."""
    date = email.utils.formatdate((ROOT / "CHANGELOG.md").stat().st_mtime).replace("-0000", "+0000")
    return (f"rainstorm ({VERSION}) unstable; urgency=medium\n\n"
            f"  * /usr/share/doc/rainstorm/CHANGELOG.md lists the changes of each release.\n\n -- {maintainer}  {date}\n")


def notices() -> str:
    text = "RainStorm is under the Apache License 2.0 (see LICENSE). Its binary contains these libraries.\n"
    text += "".join(f"\n======== {notice}" for notice in library_notices())
    for licence in ("LGPL-2.1", "GPL-3"):
        text += f"\n======== {licence}\n\n" + Path("/usr/share/common-licenses", licence).read_text("utf-8")
    return text + "\n" + (ROOT / "build/release/generated/ui/licenses.txt").read_text("utf-8")


@contextlib.contextmanager
def installed_tree() -> Iterator[Path]:
    """Builds the static binary, and yields a temporary folder with bin/ and share/."""
    if (sys.platform, platform.machine()) != ("linux", "x86_64"):
        sys.exit("RainStorm's packages are built on and for x86-64 Linux")
    try:
        for step in (["--preset", "release", "--log-level=WARNING"], ["--build", "build/release", "-t", "rainstorm_static"]):
            subprocess.run(["cmake", *step], cwd=ROOT, stdout=sys.stderr, check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"{error}\nThe build needs Debian 12 and the packages that `./dev setup` installs; "
                 "see docs/operating/packages.md.")
    os.umask(0o022)
    with tempfile.TemporaryDirectory() as scratch:
        tree = Path(scratch, NAME)
        run("cmake", "--install", "build/release", "--component", "static", "--prefix", tree)
        (tree / "share/doc/rainstorm/copyright").write_text(notices(), "utf-8")
        yield tree


def pack_tar(tree: Path, folder: Path) -> Path:
    """It has no entries for folders, so that unpacking it over /usr/local or ~/.local keeps their modes and links."""
    package = folder / f"{NAME}-linux-x86_64.tar.gz"
    with tarfile.open(package, "w:gz", compresslevel=6) as archive:
        for name, path in files_of(tree).items():
            entry = archive.gettarinfo(path, f"{NAME}/{name}")
            entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "root", "root"
            with path.open("rb") as content:
                archive.addfile(entry, content)
    return package


def pack_deb(tree: Path, folder: Path) -> Path:
    package, root = folder / f"rainstorm_{VERSION}_amd64.deb", tree.with_name("deb")
    shutil.copytree(tree, root / "usr")
    share = root / "usr/share"
    os.renames(share / "zsh/site-functions", share / "zsh/vendor-completions")
    os.renames(share / "doc/rainstorm/examples/node.yaml", root / "etc/rainstorm/node.yaml")
    os.renames(share / "doc/rainstorm/examples/rainstorm.service", root / "lib/systemd/system/rainstorm.service")
    control = (ROOT / "packaging/debian/control").read_text()
    (share / "doc/rainstorm/changelog").write_text(debian_changelog(re.findall(r"Maintainer: (.*)", control)[0]))
    run("gzip", "-9n", share / "man/man1/rainstorm.1", share / "doc/rainstorm/changelog")
    size_kib = sum(path.stat().st_size for path in files_of(root).values()) // 1024
    run("install", "-D", "-t", root / "DEBIAN", *(f"packaging/debian/{name}" for name in ("postinst", "prerm", "postrm")))
    control = control.format(version=VERSION, size_kib=size_kib, built_using=built_using(), summary=SUMMARY)
    (root / "DEBIAN/control").write_text(control)
    (root / "DEBIAN/conffiles").write_text("/etc/rainstorm/node.yaml\n")
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", root, package)
    return package


def pack_wheel(tree: Path, folder: Path) -> Path:
    tag, info = "py3-none-manylinux2014_x86_64", f"{NAME}.dist-info"
    package, program = folder / f"{NAME}-{tag}.whl", f"{NAME}.data/scripts/rainstorm"
    files = {f"{NAME}.data/data/share/{name}": path.read_bytes() for name, path in files_of(tree / "share").items()}
    files |= {f"rainstorm/{path.name}": path.read_bytes() for path in sorted((ROOT / "python/rainstorm").iterdir())
              if path.suffix in (".py", ".typed")}
    files[program] = (tree / "bin/rainstorm").read_bytes()
    files[f"{info}/METADATA"] = METADATA.encode()
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: rainstorm\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
    record = ""
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
        record += f"{name},sha256={digest},{len(content)}\n"
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    with zipfile.ZipFile(package, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name == program else 0o100644) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return package


def pack_image(tree: Path, folder: Path) -> Path:
    package = folder / f"{NAME}-linux-x86_64.oci.tar"
    write_image(package, tree, VERSION)
    return package


def pack_all(folder: Path, with_image: bool = False) -> list[Path]:
    folder.mkdir(parents=True, exist_ok=True)
    with installed_tree() as tree:
        return [pack(tree, folder) for pack in (pack_deb, pack_tar, pack_wheel, *[pack_image] * with_image)]


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    with installed_tree() as tree:
        return pack_wheel(tree, Path(wheel_directory)).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    package = Path(sdist_directory, f"{NAME}.tar.gz").resolve()
    run("git", "archive", f"--prefix={NAME}/", f"--add-virtual-file={NAME}/PKG-INFO:{METADATA}", "-o", package, "HEAD")
    return package.name


if __name__ == "__main__":
    shutil.rmtree(ROOT / "build/packages", ignore_errors=True)
    for made in pack_all(ROOT / "build/packages", with_image=True):
        print(made.relative_to(ROOT))
