"""Operators as processes: the frames that they exchange with the engine, and their behavior without it."""
import os
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

HERE = Path(__file__).parent
EXAMPLES = HERE.parent / "examples"
HELLO, STEP, FLUSH = ("hello", b"version=1", b"keyed=1"), ("step", b"time=5000"), ("flush",)
READY, DONE = ("ready", b"version=1", b"partial=1"), ("done",)
SUM = """
    @operator
    def op(batch, ctx):
        for key, line in batch:
            ctx.state[key] = ctx.state.get(key, 0) + int(line.split()[-1])
            yield f"{key} {ctx.state[key]}"
    """


def python(script, ending="run(op)"):
    return [sys.executable, "-c", f"from rainstorm import operator, run\n{textwrap.dedent(script)}\n{ending}"]


def start(argv, stdin, **variables):
    return subprocess.run(argv, input=stdin, capture_output=True, env={**os.environ, "PYTHONPATH": str(HERE), **variables})


def converse(argv, *frames):
    """Sends frames, each a name and its lines. Returns the answers in the same form, and the log."""
    bodies = [(name.encode(), b"".join(line + b"\n" for line in lines)) for name, *lines in frames]
    done = start(argv, b"".join(b"%b %d\n%b" % (name, len(body), body) for name, body in bodies), RAINSTORM_OPERATOR="1")
    assert done.returncode == 0, done.stderr
    answers, rest = [], done.stdout
    while rest:
        header, rest = rest.split(b"\n", 1)
        name, size = header.split()
        body, rest = rest[:int(size)], rest[int(size):]
        assert len(body) == int(size) and body[-1:] in (b"", b"\n")
        answers.append((name.decode(), *body.split(b"\n")[:-1]))
    return answers, done.stderr


@pytest.mark.parametrize("argv", [[sys.executable, EXAMPLES / "aggregate_by_key.py"], [EXAMPLES / "count.pl"]],
                         ids=["python", "perl"])
def test_the_cache_is_loaded_changed_and_forgotten(argv):
    answers, _ = converse(argv, HELLO, ("state", b"a", b"2"), ("novelty", b"ignored"),
                          STEP, ("keys", b"a", b"a"), ("lines", b"x", b""), ("lines", b"a"), FLUSH,
                          ("forget", b"a", b"unknown"), STEP, ("lines", b"a"), FLUSH, STEP, ("keys", b""), ("lines", b"x"), FLUSH)
    ready = READY if len(argv) > 1 else READY[:2]
    assert answers == [ready, ("out", b"a\t3", b"a\t4"), ("out", b"a\t5"), ("put", b"a", b"5"), DONE,
                       ("out", b"a\t1"), ("put", b"a", b"1"), DONE, ("out", b"\t1"), ("put", b"", b"1"), DONE]


def test_clear_empties_the_cache():
    answers, _ = converse([sys.executable, EXAMPLES / "aggregate_by_key.py"], HELLO, ("state", b"a", b"2", b"b", b"5"),
                          ("clear",), ("state", b"b", b"7"), STEP, ("lines", b"a", b"b"), FLUSH)
    assert answers[1] == ("out", b"a\t1", b"b\t8")


def test_any_bytes_survive_in_lines_and_keys():
    odd = bytes(range(256)).replace(b"\n", b"") + "\u2028é".encode() + b"\xed\xa0\x80\xc3"
    answers, _ = converse(python("""
        @operator
        def op(batch, ctx):
            ctx.state[batch.keys[0]] = 1
            return batch.lines
        """), HELLO, STEP, ("keys", odd, odd), ("lines", odd, b"\r"), FLUSH)
    assert answers == [READY, ("out", odd, b"\r"), ("put", odd, b"1"), DONE]


def test_only_changes_are_sent_and_the_end_sees_them():
    answers, _ = converse(python("""
        @operator(expire=1.5)
        def op(batch, ctx):
            ctx.set_timer("same", after=2)
            ctx.cancel_timer("gone")
            del ctx.state["gone"]

        @op.on_timer
        def _(key, ctx):
            ctx.state[key] += 10

        op.on_end(lambda ctx: [str(ctx.state)])
        """), HELLO, ("state", b"same", b"1", b"gone", b"2", b"idle", b"3"), STEP, ("lines", b"same", b"gone"), FLUSH,
        STEP, ("timers", b"same", b"7000"), ("end",), FLUSH)
    assert answers == [(*READY[:2], b"expire=1500", b"partial=until-end"), ("delete", b"gone"),
                       ("timer", b"same", b"7000", b"gone", b""), DONE, ("out", b"{'idle': 3, 'same': 11}"), DONE]


def test_a_key_of_a_later_batch_cannot_be_changed_early():
    answers, _ = converse(python("op = operator(lambda batch, ctx: ctx.state.update(b=1))"),
                          HELLO, STEP, ("lines", b"a"), ("lines", b"b"), FLUSH)
    assert [answer[0] for answer in answers] == ["ready", "error", "done"]


def test_an_exception_names_its_line_and_the_next_step_is_clean():
    answers, _ = converse(python(SUM), HELLO, STEP, ("keys", b"a", b"a", b"a"), ("lines", b"1", b"n/a\xff", b"2"),
                          ("lines", b"3"), FLUSH, STEP, ("keys", b"a"), ("lines", b"4"), FLUSH)
    name, record, *traceback = answers.pop(1)
    assert (name, record, traceback[0]) == ("error", b"n/a\xff", b"Traceback (most recent call last):")
    assert b"in op" in traceback[1] and traceback[-1].startswith(b"ValueError")
    assert answers == [READY, DONE, ("out", b"a 4"), ("put", b"a", b"4"), DONE]


@pytest.mark.parametrize("body, record", [
    ("[1 / int(line) for line in batch.lines]", b"0"), ("[1 / (int(line) - 2) for _, line in batch]", b"2"),
    ("ctx.fail(0, 'too small')", b"1"), ("list(batch) + None", b""), ("list(batch.lines) + None", b""), ("1 / 0", b""),
    ("(int(line) for line in batch.lines for _ in range(5000))", b"")])
def test_a_record_is_named_only_if_it_is_known(body, record):
    answers, _ = converse(python(f"op = operator(lambda batch, ctx: {body})"), HELLO, STEP, ("lines", b"1", b"0", b"2"), FLUSH)
    assert answers[1][:2] == ("error", record)


def test_everything_that_writes_to_stdout_reaches_the_log():
    answers, log = converse(python("""
        import os, sys
        print("loading", flush=True)

        @operator
        def op(batch, ctx):
            print(batch.lines[0], sys.stdin.read())
            os.write(1, b"descriptor\\n")
            os.system("echo child $RAINSTORM_OPERATOR; cat")
        """), HELLO, STEP, ("lines", b"\xff"), FLUSH)
    assert (answers, log) == ([READY, DONE], b"loading\n\\udcff \ndescriptor\nchild\n")


def test_a_trailing_newline_is_reported_once():
    answers, log = converse(python("op = operator(lambda batch, ctx: ['a\\n'])"), HELLO, *[STEP, ("lines", b"x"), FLUSH] * 2)
    assert answers[1] == ("out", b"a", b"") and log.count(b"ends with a newline") == 1


def test_a_forgotten_run_is_reported():
    assert b"without calling rainstorm.run" in converse(python(SUM, ending=""), HELLO)[1]


def test_alone_it_is_a_filter():
    argv = python(SUM, ending="op.on_end(lambda ctx: print('end'))\nrun(op)")
    done = start(argv, b"a 1\n\xff 2\na 3", RAINSTORM_BY="1")
    assert (done.returncode, done.stdout, done.stderr) == (0, b"a 1\n\xff 2\na 4\n", b"end\n")
    done = start(argv, b"1\n1\n")
    assert done.stdout == b"1 1\n1 2\n" and b"set RAINSTORM_BY" in done.stderr
    done = start(argv, b"1\nx\n")
    assert done.returncode == 1 and b"ValueError" in done.stderr and b"record: 'x'" in done.stderr
