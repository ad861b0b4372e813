"""Packs an installed tree as an archive of an OCI image. It needs neither root nor a container engine.

The first layer is made of Debian's packages, which are unpacked without running their scripts. The second is RainStorm.
"""
from __future__ import annotations

import gzip
import hashlib
import io
import json
import subprocess
import tarfile
from pathlib import Path

# The tools that pipelines commonly run, Python for operators, and an init process that reaps orphans. libc-bin has the
# locale C.UTF-8, without which the tools take text for bytes.
PACKAGES = """bash ca-certificates coreutils dash findutils grep gzip jq libc-bin mawk python3 python3-venv sed tini tzdata
              zstd""".split()
OMITTED = ("usr/share/man/", "usr/share/info/", "usr/share/locale/")
USER = 65532
MEDIA = "application/vnd.oci.image."


def download_packages(cache: Path) -> list[Path]:
    """With an empty status file, apt fetches all dependencies, also those that this machine has."""
    (cache / "partial").mkdir(parents=True, exist_ok=True)
    options = ["Dir::State::status=/dev/null", "Debug::NoLocking=1", f"Dir::Cache::archives={cache}", "Dir::Cache::pkgcache=",
               "Dir::Cache::srcpkgcache="]
    subprocess.run(["apt-get", *(f"-o{option}" for option in options), "install", "-qq", "--download-only",
                    "--no-install-recommends", *PACKAGES], check=True, stdout=subprocess.DEVNULL)
    return sorted(cache.glob("*.deb"))


def add_entry(layer: tarfile.TarFile, name: str, content: bytes = b"", **fields: object) -> None:
    entry = tarfile.TarInfo(name)
    entry.size = len(content)
    for field, value in fields.items():
        setattr(entry, field, value)
    layer.addfile(entry, io.BytesIO(content))


def add_debian(layer: tarfile.TarFile, packages: list[Path]) -> None:
    """Also writes what the scripts of the packages would: the bundle of certificates, the links for awk, and the users."""
    seen, certificates, status = set(), b"", b""
    for package in packages:
        status += subprocess.check_output(["dpkg-deb", "--field", package]) + b"Status: install ok installed\n\n"
        with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package]))) as files:
            for entry in files:
                name = entry.name.removeprefix("./")
                is_manual = name.startswith("usr/share/doc/") and entry.isfile() and not name.endswith("/copyright")
                if name in seen or name in (".", "") or name.startswith(OMITTED) or is_manual:
                    continue
                seen.add(name)
                source = files.extractfile(entry) if entry.isfile() else None
                content = source.read() if source else b""
                link = entry.linkname.removeprefix("./") if entry.islnk() else entry.linkname
                add_entry(layer, name, content, type=entry.type, mode=entry.mode & 0o777, mtime=entry.mtime, linkname=link)
                if name.startswith("usr/share/ca-certificates/"):
                    certificates += content
    if "usr/lib/locale/C.utf8/LC_CTYPE" not in seen:
        raise RuntimeError("no package of the image has the locale C.UTF-8")
    add_entry(layer, "etc/ssl/certs/ca-certificates.crt", certificates)
    add_entry(layer, "usr/lib/ssl/cert.pem", type=tarfile.SYMTYPE, linkname="/etc/ssl/certs/ca-certificates.crt")
    add_entry(layer, "usr/bin/awk", type=tarfile.SYMTYPE, linkname="mawk")
    add_entry(layer, "var/lib/dpkg/status", status)  # Scanners for vulnerabilities read it.
    add_entry(layer, "etc/passwd", f"root:x:0:0::/:/bin/sh\nrainstorm:x:{USER}:{USER}::/var/lib/rainstorm:/bin/bash\n".encode())
    add_entry(layer, "etc/group", f"root:x:0:\nrainstorm:x:{USER}:\n".encode())
    add_entry(layer, "tmp", type=tarfile.DIRTYPE, mode=0o1777)
    add_entry(layer, "var/lib/rainstorm", type=tarfile.DIRTYPE, mode=0o700, uid=USER, gid=USER)


def add_tree(layer: tarfile.TarFile, tree: Path) -> None:
    for path in sorted(tree.rglob("*")):
        name = f"usr/{path.relative_to(tree)}"
        if path.is_dir():
            add_entry(layer, name, type=tarfile.DIRTYPE, mode=0o755)
        else:
            add_entry(layer, name, path.read_bytes(), mode=path.stat().st_mode & 0o755)


def digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def write_image(package: Path, tree: Path, version: str) -> None:
    base, own = io.BytesIO(), io.BytesIO()
    with tarfile.open(fileobj=base, mode="w") as layer:
        add_debian(layer, download_packages(tree.with_name("debs")))
    with tarfile.open(fileobj=own, mode="w") as layer:
        add_tree(layer, tree)
    layers = [base.getvalue(), own.getvalue()]
    variables = ["PATH=/usr/local/bin:/usr/bin:/bin", "HOME=/var/lib/rainstorm", "RAINSTORM_CLUSTER=/var/lib/rainstorm/cluster",
                 "LANG=C.UTF-8"]
    config = {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": [*map(digest, layers)]},
              "config": {"User": f"{USER}:{USER}", "Env": variables, "WorkingDir": "/var/lib/rainstorm",
                         "Entrypoint": ["/usr/bin/tini", "--", "/usr/bin/rainstorm"], "Cmd": ["help"]}}
    with tarfile.open(package, "w") as archive:
        def add_blob(kind: str, content: bytes) -> dict[str, object]:
            add_entry(archive, "blobs/" + digest(content).replace(":", "/"), content)
            return {"mediaType": MEDIA + kind, "digest": digest(content), "size": len(content)}
        manifest = {"schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json",
                    "config": add_blob("config.v1+json", json.dumps(config).encode()),
                    "layers": [add_blob("layer.v1.tar+gzip", gzip.compress(each, 6, mtime=0)) for each in layers]}
        entry = add_blob("manifest.v1+json", json.dumps(manifest).encode())
        entry["annotations"] = {"org.opencontainers.image.ref.name": version}
        add_entry(archive, "index.json", json.dumps({"schemaVersion": 2, "manifests": [entry]}).encode())
        add_entry(archive, "oci-layout", b'{"imageLayoutVersion": "1.0.0"}')
