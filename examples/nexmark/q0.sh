#!/bin/sh
# Pass-through: every bid, unchanged. It shows the cost of reading and writing.
rainstorm run "$@" 'json:bids/*.jsonl
  | select auction, bidder, price, date_time, extra
  > json:q0.jsonl'
