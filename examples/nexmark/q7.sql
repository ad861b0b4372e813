CREATE TABLE bids (auction, bidder, price, date_time, extra, WATERMARK FOR date_time AS date_time - INTERVAL '4' SECOND)
  FROM 'bids/*.jsonl';
COPY (
  WITH records AS (SELECT window_end AS closed, max(price) AS highest
                   FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(date_time), INTERVAL '10' SECOND))
                   GROUP BY window_start, window_end)
  SELECT auction, price, bidder, date_time, extra
  FROM bids JOIN records ON price = highest AND date_time >= closed - INTERVAL '10' SECOND AND date_time < closed
) TO 'q7.jsonl';
