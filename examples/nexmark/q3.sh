#!/bin/sh
# Local sellers: who in Oregon, Idaho or California sells something in category 10? The join has no time bound.
rainstorm run "$@" 'json:auctions/*.jsonl
  | where category = 10
  | join (json:persons/*.jsonl | where state in ("or", "id", "ca")) as person on seller=id
  | select name, city, state, id
  > json:q3.jsonl'
