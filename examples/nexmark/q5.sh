#!/bin/sh
# Hot items: which auctions had the most bids in the last 10 seconds? It is asked every 2 seconds.
rainstorm run "$@" 'json:bids/*.jsonl
  | window 10s every 2s on date_time delay=4s
  | by auction
  | stats bids = count()
  | top 1 bids ties
  | select auction, bids
  > json:q5.jsonl'
