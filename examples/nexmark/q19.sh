#!/bin/sh
# Top ten: the ten highest bids on each auction. `extra` settles a tie.
rainstorm run "$@" 'json:bids/*.jsonl
  | by auction
  | top 10 price, extra
  > json:q19.jsonl'
