"""Reads the examples and the links of a page of the manual."""
from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LINK = re.compile(r"\[((?:[^\[\]`]|`[^`]*`)*)\]\(([^)\s]+)\)")
CONSOLE_BLOCK = re.compile(r"^```console\n(.*?)^```$", re.M | re.S)


@dataclass
class Example:
    line: int
    command: str
    output: str = ""


def is_complete(command: str) -> bool:
    """False while a quote or a here-document is open, or the last line ends in a backslash."""
    if document := re.search(r"<<'(\w+)'$", command.partition("\n")[0]):
        return command.endswith("\n" + document[1])
    try:
        shlex.split(command, comments=True)
    except ValueError:
        return False
    return True


def examples_in(block: str, first_line: int = 1) -> list[Example]:
    """A command follows "$ ", and continues until it is complete. The lines up to the next command are its output."""
    examples: list[Example] = []
    for number, text in enumerate(block.splitlines(), first_line):
        if examples and not is_complete(examples[-1].command):
            examples[-1].command += "\n" + text
        elif text.startswith("$ "):
            examples.append(Example(number, text[2:]))
        elif examples:
            examples[-1].output += text + "\n"
        else:
            raise ValueError(f"line {number}: output without a command")
    return examples


def examples_of(text: str) -> list[Example]:
    return [example for block in CONSOLE_BLOCK.finditer(text)
            for example in examples_in(block[1], text.count("\n", 0, block.start(1)) + 1)]


def markdown_lines(text: str) -> Iterator[tuple[int, str | None, str]]:
    """Yields the number, the language of the enclosing code block (None in prose) and the text of each line but the fences."""
    language = None
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            language = line.strip("` ") if language is None else None
        else:
            yield number, language, line


def is_relative(target: str) -> bool:
    return not re.match(r"[a-z]+:", target)
