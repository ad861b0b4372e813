"""Makes the site of the manual from Markdown that also reads well in the repository. mkdocs.yml names this file."""
from __future__ import annotations

import hashlib
import os
import re
import shutil
from pathlib import Path
from typing import Any

from tools.manual.pages import CONSOLE_BLOCK, LINK, ROOT, examples_in, is_relative

PUBLISHED_INTERNALS = ("internals/formats/operator.md",)
UNUSED_FILES = ("sitemap.xml*", "404.html", "assets/**/*.map", "assets/images/*", "assets/javascripts/lunr/**/*.js")
NOTICE = Path("/usr/share/doc/mkdocs-material/copyright")


def on_files(files: Any, **_: Any) -> Any:
    for file in list(files):
        if file.src_uri.startswith("internals/") and not file.src_uri.startswith(PUBLISHED_INTERNALS):
            files.remove(file)
    return files


def separate_output(block: re.Match[str]) -> str:
    """Gives commands blocks of their own, without prompts, so that the copy button takes what can be pasted."""
    parts, commands, fence = [], "", "``` {.bash .command}\n"
    for example in examples_in(block[1]):
        commands += example.command + "\n"
        if example.output:
            parts += [f"{fence}{commands}```", f"``` {{.text .output}}\n{example.output}```"]
            commands = ""
    return "\n\n".join([*parts, f"{fence}{commands}```"] if commands else parts)


def on_page_markdown(markdown: str, page: Any, files: Any, **_: Any) -> str:
    def within_site(link: re.Match[str]) -> str:
        """A link to a file that the site lacks becomes the path of that file in the repository."""
        target = link[2].partition("#")[0]
        path = os.path.normpath(os.path.join(os.path.dirname(page.file.src_uri), target))
        if not target or not is_relative(target) or files.get_file_from_path(path):
            return link[0]
        return f"{link[1]} (`{os.path.normpath(f'docs/{path}')}`)"

    def plain_bars(row: re.Match[str]) -> str:
        """GitHub needs a backslash before a bar in the code of a table, and MkDocs would show it."""
        return re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0])

    markdown = re.sub(r"^\|.*", plain_bars, markdown, flags=re.M)
    parts = re.split(r"(^```.*?^```$)", markdown, flags=re.M | re.S)
    return "".join(CONSOLE_BLOCK.sub(separate_output, part) if part.startswith("```") else LINK.sub(within_site, part)
                   for part in parts)


def on_post_page(output: str, page: Any, config: Any, **_: Any) -> str:
    def as_file(script: re.Match[str]) -> str:
        """A node's Content-Security-Policy forbids inline scripts."""
        name = f"assets/javascripts/{hashlib.sha256(script[1].encode()).hexdigest()[:8]}.js"
        Path(config["site_dir"], name).write_text(script[1], encoding="utf-8")
        return f'<script src="{"../" * page.url.count("/")}{name}"></script>'

    output = re.sub(r"<script>(.*?)</script>", as_file, output, flags=re.S)
    return re.sub(r"(<pre.*?</pre>)|\s*\n\s*", lambda found: found[1] or "\n", output, flags=re.S)


def on_post_build(config: Any, **_: Any) -> None:
    """The binary contains every file that remains."""
    site = Path(config["site_dir"])
    for pattern in UNUSED_FILES:
        for file in site.glob(pattern):
            file.unlink()
    shutil.copy(ROOT / "ui/src/icon.svg", site / "assets/icon.svg")
    notice = NOTICE.read_text("utf-8") if NOTICE.exists() else "It is under the MIT license.\n"
    (site / "licenses.txt").write_text(f"The manual contains the theme Material for MkDocs.\n\n{notice}", encoding="utf-8")
