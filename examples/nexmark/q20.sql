COPY (
  SELECT auction, bidder, price, channel, url, b.date_time, b.extra, item_name, description, initial_bid, reserve,
         a.date_time AS auction_time, expires, seller, category, a.extra AS auction_extra
  FROM 'bids/*.jsonl' AS b JOIN 'auctions/*.jsonl' AS a ON b.auction = a.id WHERE a.category = 10
) TO 'q20.jsonl';
