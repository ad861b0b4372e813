#!/bin/sh
# Processing time: how many bids of each person arrived in each 10 seconds of the job's own clock?
rainstorm run "$@" 'json:bids/*.jsonl
  | window 10s
  | by bidder
  | stats bids = count()
  > json:q12.jsonl'
