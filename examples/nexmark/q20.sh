#!/bin/sh
# Expanded bids: each bid in category 10, with all that is known of its auction. The join has no time bound.
rainstorm run "$@" 'json:bids/*.jsonl
  | join (json:auctions/*.jsonl | where category = 10) as offer on auction=id
  | select auction, bidder, price, channel, url, date_time, extra, item_name, description, initial_bid, reserve,
           auction_time = offer.date_time, expires, seller, category, auction_extra = offer.extra
  > json:q20.jsonl'
