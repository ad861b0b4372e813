#!/bin/sh
# Daily report: the running numbers of bids, bidders and auctions of each day, in all and in three ranges of price.
rainstorm run "$@" --emit changes 'json:bids/*.jsonl
  | set low = price < 10_000, middle = price between 10_000 and 999_999, high = price >= 1_000_000
  | by day = strftime(date_time, "%Y-%m-%d")
  | stats bids = count(),
          low_bids = count_if(low), middle_bids = count_if(middle), high_bids = count_if(high),
          bidders = count_distinct(bidder),
          low_bidders = count_distinct(if(low, bidder, null)),
          middle_bidders = count_distinct(if(middle, bidder, null)),
          high_bidders = count_distinct(if(high, bidder, null)),
          auctions = count_distinct(auction),
          low_auctions = count_distinct(if(low, auction, null)),
          middle_auctions = count_distinct(if(middle, auction, null)),
          high_auctions = count_distinct(if(high, auction, null))
  > json:q15.jsonl'
