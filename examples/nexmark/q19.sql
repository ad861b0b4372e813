COPY (
  SELECT auction, bidder, price, channel, url, date_time, extra FROM 'bids/*.jsonl'
  QUALIFY row_number() OVER (PARTITION BY auction ORDER BY price DESC, extra DESC) <= 10
) TO 'q19.jsonl changes=weights';
