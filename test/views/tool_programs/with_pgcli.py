"""Reads a server through the executor and the completer of pgcli, as its prompt does.

The arguments are the server's URL and the commands.
"""
import sys
from urllib.parse import urlsplit

from pgcli.completion_refresher import CompletionRefresher
from pgcli.main import PGCli
from pgcli.pgcompleter import PGCompleter
from prompt_toolkit.document import Document
from steps import step

URL = urlsplit(sys.argv[1])
TYPED = ["SELECT * FROM ord", "SELECT * FROM public.", "SELECT * FROM orders o WHERE o.", "SELECT * FROM spend WHERE spend.",
         "SELECT * FROM orders o JOIN spend s ON "]

cli = PGCli()
cli.connect(database=URL.path[1:], host=URL.hostname, port=URL.port, user=URL.username, passwd=URL.password)
completer = PGCompleter(smart_completion=True, pgspecial=cli.pgspecial)


def answer(command: str) -> str:
    """The format has no padding, so that a difference shows only in its own line."""
    cli.table_format = "csv"
    lines, query = cli._evaluate_command(command)
    if not query.successful:
        raise RuntimeError("\n".join(lines))
    return "\n".join(lines)


def completions(typed: str) -> list[str]:
    """The built-in functions and the catalog's tables are left out, since a job has only some of PostgreSQL's."""
    found = completer.get_completions(Document(typed), None)
    return sorted(f"{each.text}: {each.display_meta_text}" for each in found
                  if each.display_meta_text != "function" and not each.text.startswith(("pg_", "information_schema")))


for typed in sys.argv[2:]:
    step(typed, lambda: answer(typed))
for name, refresh in CompletionRefresher.refreshers.items():
    step(f"refresh {name}", lambda: refresh(completer, cli.pgexecute))
for typed in TYPED:
    step(f"complete {typed}", lambda: completions(typed))
