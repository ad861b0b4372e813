COPY (
  SELECT auction, bidder, price, date_time, extra FROM 'bids/*.jsonl'
) TO 'q0.jsonl';
