"""Changes a served script from psql, and checks what the server answers."""
import json
import threading
from typing import Any

from harness.checks import check
from views.served import Login


def sales(*totals: int) -> str:
    return "".join(json.dumps({"total": total}) + "\n" for total in totals)


def view(name: str, query: str) -> str:
    return f"CREATE OR REPLACE MATERIALIZED VIEW {name} AS {query}"


def says(printed: Any, *words: str) -> None:
    check(all(word in str(printed) for word in words), f"expected {words} in: {printed}")


def change(login: Login, statements: str, *words: str) -> None:
    printed = login.psql("-c", statements)
    check("ERROR" not in printed and "error" not in printed, f"{statements}: {printed}")
    says(printed, *words)


def refused(login: Login, statements: str, *words: str) -> None:
    says(login.psql("-c", statements), "ERROR", *words)


def cancel(login: Login, statement: str, delay_s: float) -> tuple[bool | None, str]:
    """Runs a statement, and sends a cancel request if it lasts longer than the delay. Returns whether the statement has taken
    effect according to its answer, and that answer. A cluster may answer that it does not know, which gives None."""
    with login.await_connection() as connection:
        canceller = threading.Timer(delay_s, connection.cancel_safe)
        canceller.start()
        try:
            return True, connection.execute(statement).statusmessage
        except connection.Error as error:
            check(error.sqlstate == "57014", f"{statement}: {error.sqlstate} {error}")
            answer = str(error)
        finally:
            canceller.cancel()
            canceller.join()
    if "may have been made" in answer:
        return None, answer
    # The job takes one request at a time, so it has dealt with the statement when it has answered this one.
    change(login, "EXPLAIN " + view("unused", "SELECT 1 AS one"))
    has_effect = "the change has been made" in answer
    denials = ("was cancelled", "its views were not created", "has changed nothing")
    check(has_effect or any(words in answer for words in denials), f"{statement}: {answer}")
    return has_effect, answer
