CREATE TABLE bids (auction, bidder, price, date_time, extra, WATERMARK FOR date_time AS date_time - INTERVAL '4' SECOND)
  FROM 'bids/*.jsonl';
COPY (
  SELECT session_start(date_time, INTERVAL '10' SECOND) AS window_start,
         session_end(date_time, INTERVAL '10' SECOND) AS window_end, bidder, count(*) AS bids
  FROM bids GROUP BY bidder, session(date_time, INTERVAL '10' SECOND)
) TO 'q11.jsonl';
