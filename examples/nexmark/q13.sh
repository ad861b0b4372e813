#!/bin/sh
# Enrichment: every bid, with a label from a fixed table of 10,000 rows.
rainstorm run "$@" 'json:bids/*.jsonl
  | set key = auction % 10_000
  | lookup csv:labels.csv on key
  | select auction, bidder, price, date_time, value
  > json:q13.jsonl'
