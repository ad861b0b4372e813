CREATE TABLE bids (auction, bidder, price, date_time, extra, WATERMARK FOR date_time AS date_time - INTERVAL '4' SECOND)
  FROM 'bids/*.jsonl';
COPY (
  WITH counts AS (SELECT window_start, window_end, auction, count(*) AS bids
                  FROM TABLE(HOP(TABLE bids, DESCRIPTOR(date_time), INTERVAL '2' SECOND, INTERVAL '10' SECOND))
                  GROUP BY window_start, window_end, auction),
       records AS (SELECT window_start, window_end, max(bids) AS most FROM counts GROUP BY window_start, window_end)
  SELECT auction, bids
  FROM counts JOIN records
    ON counts.window_start = records.window_start AND counts.window_end = records.window_end AND bids >= most
) TO 'q5.jsonl';
