COPY (
  SELECT auction, bidder, price, date_time, extra FROM 'bids/*.jsonl'
) TO 'json:q10/dt={date_time:%Y-%m-%d}/hm={date_time:%H-%M}/';
