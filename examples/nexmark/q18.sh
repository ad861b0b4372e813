#!/bin/sh
# Last bid: the latest bid of each person on each auction. `extra` settles a tie within one millisecond.
rainstorm run "$@" 'json:bids/*.jsonl
  | by bidder, auction
  | top 1 date_time, extra
  > json:q18.jsonl'
