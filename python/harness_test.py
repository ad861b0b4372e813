"""What an operator sees, tested through the harness."""
import collections
import datetime
import random

import pytest
from rainstorm import OperatorError, operator, run
from rainstorm.testing import Harness


@operator
def count(batch, ctx):
    for key, _ in batch:
        ctx.state[key] = ctx.state.get(key, 0) + 1
        yield f"{key}\t{ctx.state[key]}"


def test_a_batch_is_a_sequence_of_pairs_and_two_lists():
    @operator
    def show(batch, ctx):
        assert (len(batch), batch[-1], list(batch)) == (2, ("b", "b 2"), [("a", "a 1"), ("b", "b 2")])
        assert (batch.keys, batch.lines, ctx.epoch_time) == (["a", "b"], ["a 1", "b 2"], 12.5)
        return ["checked"]
    assert Harness(show, by=1, time=12.5).send("a 1", "b 2") == ["checked"]


@pytest.mark.parametrize("output, lines", [
    (None, []), ([], []), ([""], [""]), (["a\nb"], ["a", "b"]), ([("key", "a"), b"b\xff", "c"], ["a", "b\udcff", "c"]),
    (["x"] * 10_000, ["x"] * 10_000)])
def test_forms_of_output(output, lines):
    assert Harness(operator(lambda batch, ctx: output)).send("in") == lines


@pytest.mark.parametrize("output, complaint", [
    ("text", "a single string"), ([7], "not 7"), ([("key", 7)], r"not \('key', 7\)"), (["a", "b\ud800"], "Unicode: 'b")])
def test_invalid_output_is_named(output, complaint):
    with pytest.raises(OperatorError, match=complaint):
        Harness(operator(lambda batch, ctx: output)).send("in")


@pytest.mark.parametrize("value", [
    0, -7, 10 ** 5000, True, None, 1.5, "", "12", "p:", "two\nlines\udcff", b"\n\0", (1, 2), {1: {2}}, collections.deque([1], 3),
    datetime.date(2026, 3, 2)], ids=lambda value: type(value).__name__)
def test_state_keeps_its_value_and_type(value):
    job = Harness(operator(lambda batch, ctx: ctx.state.update(a=value)), by=1)
    job.send("a")
    assert (job.state, type(job.state["a"])) == ({"a": value}, type(value))


def test_changes_in_place_are_kept_and_deletions_too():
    @operator
    def collect(batch, ctx):
        for key, line in batch:
            ctx.state.setdefault(key, {"lines": []})["lines"].append(line)
            if line.endswith("bye"):
                del ctx.state[key]
    job = Harness(collect, by=1)
    for line in ("a 1", "b 1", "a 2", "b bye"):
        job.send(line)
    assert job.state == {"a": {"lines": ["a 1", "a 2"]}}


def test_results_do_not_depend_on_batch_boundaries():
    for seed in range(20):
        dice = random.Random(seed)
        lines = [str(dice.randrange(20)) for _ in range(300)]
        cuts = [0, *sorted(dice.sample(range(300), 30)), 300]
        job = Harness(count, by=1)
        assert [out for a, b in zip(cuts, cuts[1:]) for out in job.send(*lines[a:b])] == Harness(count, by=1).send(*lines)
        assert job.state == collections.Counter(lines)


@pytest.mark.parametrize("function, by, complaint", [
    (lambda batch, ctx: ctx.state.update(total=1), 1, "state of 'total', which is not the key"),
    (lambda batch, ctx: ctx.state.update(a=1), None, "Put `by FIELD` before it"),
    (lambda batch, ctx: ctx.state.update(a=lambda: 1), 1, "state of 'a' cannot be pickled"),
    (lambda batch, ctx: ctx.set_timer("a", after=1), 1, "no function for timers")])
def test_changes_that_cannot_be_kept_are_errors(function, by, complaint):
    job = Harness(operator(function), by=by)
    with pytest.raises(OperatorError, match=complaint):
        job.send("a")
    assert job.state == {}


def timer_operator(expire=None):
    """A line `KEY SECONDS` sets a timer, and `KEY` cancels it. The key `again` sets its timer anew when it fires."""
    @operator(expire=expire)
    def remind(batch, ctx):
        for key, line in batch:
            ctx.state[key] = line
            if " " in line:
                ctx.set_timer(key, after=float(line.split()[1]))
            else:
                ctx.cancel_timer(key)

    @remind.on_timer
    def ring(key, ctx):
        yield f"{ctx.state[key]} at {ctx.epoch_time:g}"
        if key == "again":
            ctx.set_timer(key, at=ctx.epoch_time + 10)
    return remind


def test_timers_fire_once_in_order_unless_replaced_or_cancelled():
    job = Harness(timer_operator(), by=1, time=100)
    job.send("a 5", "b 3", "c 1", "d 1", "again 10")
    job.send("c 7", "d")
    assert job.timers == {"a": 105, "b": 103, "c": 107, "again": 110}
    assert job.advance(2.999) == []
    assert job.advance(18) == ["b 3 at 103", "a 5 at 105", "c 7 at 107", "again 10 at 110", "again 10 at 120"]
    assert job.finish() == ["again 10 at 120.999"]
    with pytest.raises(OperatorError, match="already ended"):
        job.send("a")


def test_state_expires_unless_it_is_used_or_has_a_timer():
    job = Harness(timer_operator(expire=10), by=1)
    job.send("idle", "busy", "waiting 30")
    job.advance(9)
    job.send("busy")
    job.advance(1)
    assert set(job.state) == {"busy", "waiting"}
    assert job.advance(29) == ["waiting 30 at 30"]
    assert set(job.state) == {"waiting"}
    job.advance(1)
    assert job.state == {}


def test_the_end_sees_all_keys_in_order():
    summary = operator(count.batch_function)
    summary.on_end(lambda ctx: [f"{key}={total}" for key, total in ctx.state.items()])
    job = Harness(summary, by=1)
    job.send("c", "a", "c")
    job.send("b")
    assert job.finish() == ["a=1", "b=1", "c=2"]


def test_an_exception_discards_its_epoch():
    job = Harness(timer_operator(), by=1)
    job.send("a 1")
    with pytest.raises(ValueError):
        job.send("a 2", "b soon")
    assert (job.state, job.timers) == ({"a": "a 1"}, {"a": 1})


@pytest.mark.parametrize("by, line, key", [
    (2, " a \t b c", "b"), ("3", "a b", ""), ("csv:2", 'a,"b,""c"""', 'b,"c"'), ("csv:1", "", ""), ("tsv:2", "a b\tc d", "c d"),
    ("json:.a.b[1]", '{"a": {"b": [1, 2]}}', "2"), ("json:.a", '{"a": "x"}', "x"), ("json:.b", '{"a": 1}', ""),
    (str.upper, "a", "A")])
def test_keys(by, line, key):
    assert Harness(operator(lambda batch, ctx: batch.keys), by=by).send(line) == [key]


@pytest.mark.parametrize("mistake", [
    lambda: Harness(count, by="xml:1"), lambda: Harness(count, by=0), lambda: Harness(count).send("a\n"),
    lambda: Harness(count).advance(-1), lambda: operator(60), lambda: operator(expire=0)(print), lambda: run(print)])
def test_mistakes_are_refused_at_once(mistake):
    with pytest.raises((TypeError, ValueError)):
        mistake()


def test_in_event_time_timers_fire_between_the_lines_and_may_set_further_ones():
    @operator
    def ticks(batch, ctx):
        for (key, line), time in zip(batch, batch.times):
            assert len(set(batch.keys)) == len(batch) and time == ctx.event_time(key) == ctx.watermark
            ctx.set_timer(key, after=float(line.split()[1]))
            yield line

    @ticks.on_timer
    def tick(key, ctx):
        ctx.set_timer(key, after=0 if key == "stuck" else 10)
        yield f"{key} at {ctx.event_time(key):.0f}"

    job = Harness(ticks, by=1, time=100, event_time=True)
    assert job.send("a 0", "b 7", "a 5") == ["a 0", "b 7", "a at 100", "a 5"]
    assert job.advance(15) == ["a at 105", "b at 107", "a at 115"]
    with pytest.raises(OperatorError, match="must be later"):
        job.send("stuck 0")
    assert job.finish() == ["b at 117", "a at 125"]
