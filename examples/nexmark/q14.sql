COPY (
  SELECT auction, bidder, 0.908 * price AS price,
         CASE WHEN hour(date_time) BETWEEN 8 AND 18 THEN 'day' WHEN hour(date_time) IN (7, 19) THEN 'twilight'
              ELSE 'night' END AS time_of_day,
         date_time, extra, length(extra) - length(replace(extra, 'c', '')) AS letters
  FROM 'bids/*.jsonl' WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000
) TO 'q14.jsonl';
