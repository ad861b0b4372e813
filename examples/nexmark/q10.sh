#!/bin/sh
# Archive: every bid, in a directory for its day and minute.
rainstorm run "$@" 'json:bids/*.jsonl
  | select auction, bidder, price, date_time, extra
  > json:q10/dt={date_time:%Y-%m-%d}/hm={date_time:%H-%M}/'
