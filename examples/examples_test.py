"""Tests of the example operators, without the engine. Run them with pytest."""
from pathlib import Path

import pytest
from rainstorm.testing import Harness

from aggregate_by_key import aggregate
from failed_logins import alert
from pauses import add_pause
from sentiment import score

FAILED = "bob failed 203.0.113.7"
ALERT = "ALERT bob: 5 failed logins, the last from 203.0.113.7"


def test_counts_continue_across_batches():
    job = Harness(aggregate, by="csv:2")
    assert job.send("1,Oslo", '2,"Portland, OR"', "3,Oslo") == ["Oslo\t1", "Portland, OR\t1", "Oslo\t2"]
    assert job.send("4,Oslo") == ["Oslo\t3"]
    assert job.state == {"Oslo": 3, "Portland, OR": 1}


def test_the_fifth_failure_raises_one_alert():
    job = Harness(alert, by=1)
    assert job.send(*[FAILED] * 4, "ada failed 192.0.2.1", "bob ok 192.0.2.2") == []
    assert job.send(FAILED) == [ALERT]
    assert job.send(FAILED) == []


def test_failures_that_are_far_apart_raise_none():
    job = Harness(alert, by=1)
    for _ in range(10):
        assert job.send(FAILED) + job.advance(200) == []
    job.advance(400)
    assert job.state == {}


def test_ten_quiet_minutes_clear_the_alert():
    job = Harness(alert, by=1)
    job.send(*[FAILED] * 5)
    assert job.advance(599) + job.send(FAILED) + job.advance(599) == []
    assert job.advance(1) == ["CLEAR bob"]
    assert job.send(*[FAILED] * 5) == [ALERT]


def test_a_malformed_login_fails():
    with pytest.raises(ValueError):
        Harness(alert, by=1).send("bob")


def test_the_model_scores_each_line():
    reviews = Path(__file__).with_name("reviews.txt").read_text().splitlines()
    assert Harness(score).send(*reviews) == [f"{p}\t{line}" for p, line in zip(("0.96", "0.03", "0.50"), reviews)]


def test_a_pause_is_measured_for_each_user():
    job = Harness(add_pause, by="user.name")
    events = [{"ts": f"2026-03-02T10:00:{second}Z", "user": {"name": name}} for second, name in ((10, "a"), (20, "b"), (45, "a"))]
    assert [row["pause"] for event in events for row in job.send(event)] == [None, None, 35]
