#!/bin/sh
# Winning bids: each auction with the highest bid that it got while it was open. The earlier of equal bids wins, and
# `extra` settles any tie that remains. The join has no time bound.
rainstorm run "$@" 'json:auctions/*.jsonl
  | join json:bids/*.jsonl as bid on id=auction
  | where bid.date_time between date_time and expires
  | select id, item_name, description, initial_bid, reserve, date_time, expires, seller, category, extra,
           auction, bidder, price, bid_time = bid.date_time, bid_extra = bid.extra
  | by id
  | top 1 price, bid_time asc, bid_extra
  > json:q9.jsonl'
