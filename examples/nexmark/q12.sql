COPY (
  WITH arrivals AS (SELECT bidder, proctime() AS arrived FROM 'bids/*.jsonl')
  SELECT window_start, window_end, bidder, count(*) AS bids
  FROM TABLE(TUMBLE(TABLE arrivals, DESCRIPTOR(arrived), INTERVAL '10' SECOND))
  GROUP BY window_start, window_end, bidder
) TO 'q12.jsonl';
