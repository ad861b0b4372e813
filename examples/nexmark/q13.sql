COPY (
  SELECT auction, bidder, price, date_time, value
  FROM 'bids/*.jsonl' JOIN 'labels.csv' ON mod(auction, 10000) = key
) TO 'q13.jsonl';
