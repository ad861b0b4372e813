#!/bin/sh
# New sellers: who opened an auction in the same period of 10 seconds in which they registered?
rainstorm run "$@" 'json:persons/*.jsonl
  | window 10s on date_time delay=4s
  | join json:auctions/*.jsonl as offer on id=seller
  | distinct id, name, window_start
  > json:q8.jsonl'
