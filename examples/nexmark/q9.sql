COPY (
  SELECT id, item_name, description, initial_bid, reserve, a.date_time, expires, seller, category, a.extra,
         auction, bidder, price, b.date_time AS bid_time, b.extra AS bid_extra
  FROM 'auctions/*.jsonl' AS a JOIN 'bids/*.jsonl' AS b ON a.id = b.auction AND b.date_time BETWEEN a.date_time AND a.expires
  QUALIFY row_number() OVER (PARTITION BY id ORDER BY price DESC, b.date_time, b.extra DESC) = 1
) TO 'q9.jsonl changes=weights';
