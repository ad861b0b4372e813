COPY (
  SELECT auction, price FROM 'bids/*.jsonl' WHERE mod(auction, 123) = 0
) TO 'q2.jsonl';
