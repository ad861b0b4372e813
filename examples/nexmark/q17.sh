#!/bin/sh
# Auction report: the running numbers and prices of the bids on each auction and day.
rainstorm run "$@" --emit changes 'json:bids/*.jsonl
  | set low = price < 10_000, middle = price between 10_000 and 999_999, high = price >= 1_000_000
  | by auction, day = strftime(date_time, "%Y-%m-%d")
  | stats bids = count(),
          low_bids = count_if(low), middle_bids = count_if(middle), high_bids = count_if(high),
          lowest = min(price), highest = max(price), average = sum(price) // count(), total = sum(price)
  > json:q17.jsonl'
