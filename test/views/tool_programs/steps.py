"""Reports the steps of a tool to test/views/tools, as one line of JSON for each."""
import json
import pprint
from collections.abc import Callable


def step(name: str, ask: Callable[[], object]) -> None:
    """An error does not keep the later steps from running."""
    try:
        answer = ask()
        outcome = {"answer": answer if isinstance(answer, str) else pprint.pformat(answer, width=150, sort_dicts=False)}
    except Exception as error:  # Each tool has its own kinds of errors.
        outcome = {"error": f"{type(error).__name__}: {error}"}
    print(json.dumps({"name": name, **outcome}), flush=True)
