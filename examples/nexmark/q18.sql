COPY (
  SELECT auction, bidder, price, channel, url, date_time, extra FROM 'bids/*.jsonl'
  QUALIFY row_number() OVER (PARTITION BY bidder, auction ORDER BY date_time DESC, extra DESC) = 1
) TO 'q18.jsonl changes=weights';
