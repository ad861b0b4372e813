#!/bin/sh
# Selection: the bids on every 123rd auction.
rainstorm run "$@" 'json:bids/*.jsonl
  | where auction % 123 = 0
  | select auction, price
  > json:q2.jsonl'
