#!/bin/sh
# Directories: each bid with the first three directories of its URL.
rainstorm run "$@" 'json:bids/*.jsonl
  | select auction, bidder, price, channel,
           dir1 = split_part(url, "/", 4), dir2 = split_part(url, "/", 5), dir3 = split_part(url, "/", 6)
  > json:q22.jsonl'
