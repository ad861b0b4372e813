#!/bin/sh
# Channel ids: each bid with the id of its channel, which is fixed for four channels, and otherwise in the URL. A bid
# without one is dropped.
rainstorm run "$@" 'json:bids/*.jsonl
  | set channel_id = case lower(channel)
                       when "apple" then "0" when "google" then "1" when "facebook" then "2" when "baidu" then "3"
                       else regexp_extract(url, "(&|^)channel_id=([^&]*)", 2) end
  | where (channel_id != "")
  | select auction, bidder, price, channel, channel_id
  > json:q21.jsonl'
