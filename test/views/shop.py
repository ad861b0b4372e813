"""Three changing tables with a model of them, and queries that a fill computes in different ways."""
import contextlib
import json
import random
import sqlite3
import threading
from collections import Counter

from harness.checks import eventually
from harness.environment import FIRST_SEED

TABLES = """CREATE TABLE orders (id bigint, customer bigint, total bigint) FROM 'json:tail:orders changes=upserts key=id';
CREATE TABLE customers (id bigint, region bigint) FROM 'json:tail:customers changes=upserts key=id';
CREATE TABLE log (k bigint, a bigint) FROM 'json:tail:log';"""
BY_KEY = "SELECT k, sum(a) AS total FROM log GROUP BY k"
SERVED_LOG = "SELECT k, a FROM log"
# Each reads the kept rows in another way: from a table, through a new index, from a join, a ranking, an aggregate, and
# from the rows that a view of a log serves.
QUERIES = {
    "copied": "SELECT id, total + 1 AS next FROM orders WHERE total > 2",
    "spend": "SELECT customer, sum(total) AS total, max(total) AS most FROM orders GROUP BY customer",
    "joined": "SELECT o.id, region FROM orders o JOIN customers c ON o.customer = c.id",
    "regions": "SELECT region, count(*) AS n FROM orders o JOIN customers c ON o.customer = c.id GROUP BY region",
    "unmatched": "SELECT count(*) AS n FROM orders o LEFT JOIN customers c ON o.total = c.id WHERE region IS NULL",
    "largest": "SELECT id, total FROM orders ORDER BY total DESC, id LIMIT 20",
    "of_largest": "SELECT sum(total) AS total FROM (SELECT id, total FROM orders ORDER BY total DESC, id LIMIT 20) t",
    "of_spend": "SELECT max(total) AS most FROM (SELECT customer, sum(total) AS total, max(total) AS most "
                "FROM orders GROUP BY customer) t",
    "of_log": "SELECT a, count(*) AS n FROM log GROUP BY a",
}
# The fill of this view does not end within a test.
ENDLESS = ("SELECT count(*) FROM orders a JOIN orders b ON a.customer * 0 = b.customer * 0 "
           "WHERE md5((a.total + b.id)::text) = 'none'")


class Shop:
    """Writes the three tables, and keeps a model of them."""

    def __init__(self, user, orders, keys=50):
        self.user, self.orders, self.keys, self.rng = user, orders, keys, random.Random(FIRST_SEED)
        self.model = sqlite3.connect(":memory:", check_same_thread=False)
        self.model.executescript("CREATE TABLE orders (id PRIMARY KEY, customer, total);"
                                 "CREATE TABLE customers (id PRIMARY KEY, region); CREATE TABLE log (k, a)")
        self.add(range(orders), range(50), keys)

    def write(self, table, text):
        self.user.write(table, text, "a")

    def append(self, table, rows):
        self.write(table, "".join(json.dumps(row) + "\n" for row in rows))
        for row in rows:
            self.model.execute(f"REPLACE INTO {table} VALUES ({', '.join('?' * len(row))})", list(row.values()))

    def add(self, orders, customers, lines):
        draw = self.rng.randrange
        self.append("orders", [{"id": n, "customer": draw(60), "total": draw(1000)} for n in orders])
        self.append("customers", [{"id": n, "region": draw(5)} for n in customers])
        self.append("log", [{"k": draw(self.keys), "a": draw(9)} for _ in range(lines)])

    @contextlib.contextmanager
    def changing(self):
        ended = threading.Event()

        def write():
            while not ended.wait(0.002):
                self.add(self.rng.sample(range(self.orders + 500), 20), [self.rng.randrange(60)] * (self.rng.random() < 0.05), 3)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            ended.set()
            writer.join()

    def await_view(self, login, name, query):
        wanted = Counter(self.model.execute(query))

        def is_equal():
            found = login.rows(f"SELECT * FROM {name}")
            return found if isinstance(found, str) else Counter(found) == wanted or str(Counter(found) - wanted)[:300]
        eventually(f"the rows of {name}", is_equal)
