#!/bin/sh
# Channel report: the numbers of q15 for each channel and day, and the minute of the latest bid.
rainstorm run "$@" --emit changes 'json:bids/*.jsonl
  | set low = price < 10_000, middle = price between 10_000 and 999_999, high = price >= 1_000_000
  | by channel, day = strftime(date_time, "%Y-%m-%d")
  | stats minute = max(strftime(date_time, "%H:%M")),
          bids = count(),
          low_bids = count_if(low), middle_bids = count_if(middle), high_bids = count_if(high),
          bidders = count_distinct(bidder),
          low_bidders = count_distinct(if(low, bidder, null)),
          middle_bidders = count_distinct(if(middle, bidder, null)),
          high_bidders = count_distinct(if(high, bidder, null)),
          auctions = count_distinct(auction),
          low_auctions = count_distinct(if(low, auction, null)),
          middle_auctions = count_distinct(if(middle, auction, null)),
          high_auctions = count_distinct(if(high, auction, null))
  > json:q16.jsonl'
