#!/bin/sh
# Highest bid: the bids with the highest price in each period of 10 seconds.
rainstorm run "$@" 'json:bids/*.jsonl
  | window 10s on date_time delay=4s
  | top 1 price ties
  | select auction, price, bidder, date_time, extra
  > json:q7.jsonl'
