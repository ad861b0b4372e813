#!/bin/sh
# Calculation: the bids between 1 and 50 million euros, with the time of day and the number of times that `extra` has
# the letter c.
rainstorm run "$@" 'json:bids/*.jsonl
  | set price = 0.908 * price
  | where price > 1_000_000 and price < 50_000_000
  | select auction, bidder, price,
           time_of_day = case when hour(date_time) between 8 and 18 then "day"
                              when hour(date_time) in (7, 19) then "twilight"
                              else "night" end,
           date_time, extra, letters = length(extra) - length(replace(extra, "c", ""))
  > json:q14.jsonl'
