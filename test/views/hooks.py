"""A webhook for rows with consecutive numbers, which a test can take down."""
import json

from harness.checks import eventually
from harness.servers.web_server import Request, WebServer


class Hook(WebServer):
    """It accepts rows only while `status` is 200. With None, it closes each connection without an answer."""

    def __init__(self, status: int | None = 200) -> None:
        self.status = status
        self.numbers: list[int] = []
        super().__init__(self.take)

    def take(self, request: Request) -> tuple[int, dict[str, str], str] | None:
        if (status := self.status) == 200:
            self.numbers += [json.loads(line)["n"] for line in request.body.splitlines()]
        return (status, {}, "") if status else None

    def copy(self, query: str = "log") -> str:
        return f"COPY {query} TO '{self.url}/hook';"

    def await_numbers(self, count: int) -> None:
        """A webhook may get a request again, but the first copies of the rows come in order."""
        eventually(f"the webhook has {count} rows", lambda: list(dict.fromkeys(self.numbers)) == list(range(count)))
