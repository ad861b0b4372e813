#!/bin/sh
# Sessions: how many bids did each person make in a row, until a pause of 10 seconds?
rainstorm run "$@" 'json:bids/*.jsonl
  | window session 10s on date_time delay=4s
  | by bidder
  | stats bids = count()
  > json:q11.jsonl'
