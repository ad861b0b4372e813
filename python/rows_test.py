"""Row operators: what they see, and how Python's values become JSON."""
import datetime
import types
from decimal import Decimal

import pytest
from rainstorm import OperatorError, operator, row_operator
from rainstorm._rows import decode_rows, encode_row
from rainstorm.testing import Harness

from process_test import DONE, FLUSH, HELLO, STEP, converse, python, start

COUNT = """
    from rainstorm import row_operator

    @row_operator
    def op(batch, ctx):
        for key, row in batch:
            ctx.state[key] = ctx.state.get(key, 0) + row["n"]
            yield row | {"total": ctx.state[key]}
    """


def test_a_batch_is_a_sequence_of_pairs_and_two_lists():
    first, second = {"a": "x", "b": {"c": 1}}, {"a": None}

    @row_operator
    def show(batch, ctx):
        assert (len(batch), batch[-1], list(batch)) == (2, ("\t", second), [("x\t1", first), ("\t", second)])
        assert (batch.keys, batch.rows) == (["x\t1", "\t"], [first, second])
        return batch
    assert Harness(show, by="a,b.c").send(first, second) == [first, second]


def test_without_by_keys_are_empty():
    keys = row_operator(lambda batch, ctx: [{"keys": batch.keys}])
    assert Harness(keys).send({}, {}) == [{"keys": ["", ""]}]


def test_timers_and_the_end_emit_rows():
    @row_operator(expire=60)
    def remind(batch, ctx):
        for key, _ in batch:
            ctx.state[key] = 1
            ctx.set_timer(key, after=5)

    remind.on_timer(lambda key, ctx: [{"rang": key}])
    remind.on_end(lambda ctx: [{"keys": len(ctx.state)}])
    job = Harness(remind, by=lambda row: row["user"].lower())
    assert job.send({"user": "Ada"}) + job.advance(5) + job.finish() == [{"rang": "ada"}, {"keys": 1}]


def test_a_reused_dict_is_emitted_as_it_was():
    @row_operator
    def repeat(batch, ctx):
        for _, row in batch:
            for row["i"] in range(3):
                yield row
    assert Harness(repeat).send({}) == [{"i": 0}, {"i": 1}, {"i": 2}]


@pytest.mark.parametrize("value, text", [
    (None, "null"), (True, "true"), (2 ** 70, str(2 ** 70)), (0.1, "0.1"), ("é\n\"", '"é\\n\\""'),
    (b"a", '"a"'), ((1, [2]), "[1,[2]]"),
    (float("nan"), "null"), ([float("-inf"), 1.5], "[null,1.5]"), (Decimal("NaN"), "null"),
    (Decimal("12345678901234567890.10"), "12345678901234567890.10"), ({1: [Decimal("1E+3"), None]}, '{"1":[1E+3,null]}'),
    (datetime.datetime(2026, 3, 1, 10, 30), '"2026-03-01T10:30:00Z"'),
    (datetime.datetime.fromisoformat("2026-03-01T10:30:00.000005+02:00"), '"2026-03-01T08:30:00.000005Z"'),
    ([Decimal(1), datetime.date(2026, 3, 1)], '[1,"2026-03-01"]'), (datetime.timedelta(minutes=5), '"300s"'),
    (datetime.timedelta(milliseconds=-1500), '"-1.5s"'), (types.MappingProxyType({"a": 1}), '{"a":1}'),
    (types.SimpleNamespace(tolist=lambda: [1, 2]), "[1,2]")])
def test_values_become_json(value, text):
    assert encode_row({"v": value}) == '{"v":' + text + "}"


def test_decimals_keep_their_digits_on_request():
    line = '{"price":19.90,"n":3,"big":0.12345678901234567890123}'
    assert decode_rows([line], decimals=False) == [{"price": 19.9, "n": 3, "big": 0.12345678901234568}]
    assert encode_row(decode_rows([line], decimals=True)[0]) == line


@pytest.mark.parametrize("lines", [["{}", "[]"], ["{}", "{},{}"], ["{}", '{"a":'], ["{}", '{"a":' + "[" * 100_000]])
def test_a_line_that_is_no_object_is_named(lines):
    with pytest.raises(OperatorError) as caught:
        decode_rows(lines, decimals=False)
    assert caught.value.index == 1


def test_wrong_outputs_are_explained():
    circular = {}
    circular["self"] = circular
    for output, error, words in [(["text"], OperatorError, "emits dicts"), ({"a": 1}, OperatorError, "single dict"),
                                 ([{"a": {1}}], TypeError, "cannot hold the set"), ([circular], TypeError, "contains itself")]:
        with pytest.raises(error, match=words):
            Harness(row_operator(lambda batch, ctx: output)).send({})
    with pytest.raises(OperatorError, match="@row_operator"):
        Harness(operator(lambda batch, ctx: [{"a": 1}])).send("x")


def test_the_handshake_declares_rows_and_an_error_names_the_row():
    answers, _ = converse(python(COUNT), (*HELLO, b"rows=1"), STEP, ("keys", b"a"), ("lines", b'{"n":2}'), FLUSH,
                          STEP, ("keys", b"a", b"a"), ("lines", b'{"n":1}', b'{"m":1}'), FLUSH)
    assert answers[0] == ("ready", b"version=1", b"rows=1", b"partial=1")
    assert answers[1:4] == [("out", b'{"n":2,"total":2}'), ("put", b"a", b"2"), DONE]
    assert answers[4][:2] == ("error", b'{"m":1}') and answers[4][-1] == b"KeyError: 'n'"


def test_alone_it_filters_json_lines():
    done = start(python(COUNT), b'{"k":"a","n":1}\n{"k":"a","n":2}\n', RAINSTORM_BY="k")
    assert (done.stdout, done.stderr) == (b'{"k":"a","n":1,"total":1}\n{"k":"a","n":2,"total":3}\n', b"")
