#!/bin/sh
# Average price by category: the mean of the winning bids in each category, rounded down. The join has no time bound.
rainstorm run "$@" 'json:bids/*.jsonl
  | join json:auctions/*.jsonl as offer on auction=id
  | where date_time between offer.date_time and expires
  | by auction, category
  | stats winning = max(price)
  | by category
  | stats average = sum(winning) // count()
  > json:q4.jsonl'
