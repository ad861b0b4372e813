"""The cases that a generator avoids because RainStorm fails on them, each with an example.

A suite runs every example, and fails if one no longer shows its fault. Its entry must then be deleted, after which the
generator makes such cases again. The differences from DuckDB have their own list, test/sql/types/known_differences.toml.
"""

# For each of these inputs and jobs, Spark differs from the embedded engine. `test/spark/run random` checks that.
ON_SPARK = {
    "escaped_formula": (b"k,t\na,'-x\n", "csv:in header=1 | count t"),
    "whole_ragged_row": (b"k,t,n\na,b\n", "csv:in header=1 ragged=true | identity > csv:out"),
    "line_break_in_key": (b'{"a":"x\\ny"}\n', "file:in | count json:.a"),
    "invalid_byte_in_key": (b'{"a":"x\xff"}\n', "file:in | count json:.a"),
    "dotted_key_beside_replaced_object": (b'{"a":{"b":1},"a.b":2,"a":3}\n', "file:in | count json:.a.b"),
    "sum_of_39_digits": (b"a\t1e38\n", "file:in | by 1 | sum tsv:2"),
    "bad_line_that_a_later_filter_drops": (b'"x\na,b\n', "file:in | where csv:2=b | grep a"),
    "blanks_in_array": (b'[\n{"a":1},\n {"a":2}]', "json:in | identity"),
    "number_in_nested_value": (b'{"a":{"b":[1.50]}}\n', "json:in | select a > csv:-"),
}


def avoids(name: str) -> bool:
    return name in ON_SPARK
