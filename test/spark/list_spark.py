"""The part of PySpark that generated batch programs use, on lists. It lets thousands of jobs check the verbs cheaply."""
from __future__ import annotations

import sys
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Callable, Iterable, Iterator
from unittest.mock import MagicMock


class ListRdd:
    def __init__(self, parts: Iterable[Iterable]) -> None:
        self.parts = [list(part) for part in parts]
        items = [item for part in self.parts for item in part]
        self.collect = self.toLocalIterator = lambda: items
        self.persist = self.unpersist = lambda *_: self
        self.getNumPartitions = lambda: len(self.parts)
        self.mapPartitionsWithIndex = lambda f: ListRdd(f(index, iter(part)) for index, part in enumerate(self.parts))
        self.mapPartitions = lambda f: ListRdd(f(iter(part)) for part in self.parts)
        self.flatMap = lambda f: ListRdd((made for item in part for made in f(item)) for part in self.parts)
        self.map = lambda f: self.flatMap(lambda item: [f(item)])
        self.filter = lambda f: self.flatMap(lambda item: [item] if f(item) else [])
        self.keyBy = lambda f: self.map(lambda item: (f(item), item))
        self.keys = lambda: self.map(lambda pair: pair[0])
        self.values = lambda: self.map(lambda pair: pair[1])
        self.mapValues = lambda f: self.map(lambda pair: (pair[0], f(pair[1])))
        self.flatMapValues = lambda f: self.flatMap(lambda pair: [(pair[0], value) for value in f(pair[1])])
        self.zipWithIndex = lambda: ListRdd([zip(items, range(len(items)))])
        self.repartitionAndSortWithinPartitions = lambda *_: ListRdd([sorted(items)])
        self.sortBy = lambda key, ascending: ListRdd([sorted(items, key=key, reverse=not ascending)])
        self.takeOrdered = lambda count, key: sorted(items, key=key)[:count]

    def reduceByKey(self, merge: Callable) -> ListRdd:
        totals: dict = {}
        for key, value in self.collect():
            totals[key] = merge(totals[key], value) if key in totals else value
        return ListRdd([totals.items()])


class Accumulator:
    def __init__(self, value: int) -> None:
        self.value = value

    def add(self, more: int) -> None:
        self.value += more

    def __str__(self) -> str:
        return str(self.value)


class ListSession:
    sparkContext = SimpleNamespace(
        accumulator=Accumulator, statusTracker=MagicMock(),
        union=lambda rdds: ListRdd(part for rdd in rdds for part in rdd.parts),
        parallelize=lambda items, n: ListRdd(items[len(items) * i // n:len(items) * (i + 1) // n] for i in range(n)))

    def stop(self) -> None:
        """Nothing runs."""


@contextmanager
def stand_in_for_spark(wanted: bool) -> Iterator[None]:
    """Other modules that are imported meanwhile must stay: Spark can't pickle a class whose module is gone."""
    module = MagicMock()
    module.SparkSession.builder.config().getOrCreate = ListSession
    names = ["pyspark", "pyspark.sql"] if wanted else []
    real = {name: sys.modules[name] for name in names if name in sys.modules}
    sys.modules.update(dict.fromkeys(names, module))
    try:
        yield
    finally:
        for name in names:
            del sys.modules[name]
        sys.modules.update(real)
