"""Finds local files."""
from __future__ import annotations

import fnmatch
import os
import re
import sys
from typing import Iterator

from driver import JobError, as_bytes, as_text


def input_arguments() -> list[str]:
    if len(sys.argv) < 2:
        raise JobError("no input", "specify the input: spark-submit PROGRAM FILE...")
    return sys.argv[1:]


def find_files(pattern: str, required: bool = True) -> list[str]:
    """Returns the matches in byte order. ** stands for all folders below; only a dot matches a leading dot."""
    def entries(folder: bytes, part: bytes) -> list[bytes]:
        if not re.search(rb"[*?[]", part):
            return [os.path.join(folder, part)]
        names = fnmatch.filter(os.listdir(folder or b"."), part) if os.path.isdir(folder or b".") else []
        return [os.path.join(folder, name) for name in sorted(names) if name[:1] != b"." or part[:1] == b"."]

    def below(folder: bytes) -> Iterator[bytes]:
        if os.path.isdir(folder or b".") and os.path.realpath(folder) not in seen:
            seen.add(os.path.realpath(folder))
            yield folder
            for entry in entries(folder, b"*"):
                yield from below(entry)

    paths, parts = [b"/" if pattern.startswith("/") else b""], as_bytes(pattern).split(b"/")
    for part in filter(None, parts + [b"*"] if parts[-1] == b"**" else parts):
        seen: set[bytes] = set()
        paths = [path for folder in paths for path in (below(folder) if part == b"**" else entries(folder, part))]
    files = [as_text(path) for path in sorted(paths) if os.path.isfile(path)]
    if required and not files:
        raise JobError("no input", "no file matches " + pattern)
    return files


def folder_files(folder: str) -> list[str]:
    paths = [os.path.join(folder, as_text(name)) for name in sorted(os.listdir(as_bytes(folder))) if name[:1] != b"."]
    return [path for path in paths if os.path.isfile(as_bytes(path))]
