#!/bin/sh
# Currency conversion: every bid, with its price in euros.
rainstorm run "$@" 'json:bids/*.jsonl
  | select auction, bidder, price = 0.908 * price, date_time, extra
  > json:q1.jsonl'
