CREATE VIEW graded_bids AS
  SELECT auction, bidder, price, channel, strftime(date_time, '%Y-%m-%d') AS day, strftime(date_time, '%H:%M') AS clock,
         price < 10000 AS low, price BETWEEN 10000 AND 999999 AS middle, price >= 1000000 AS high
  FROM 'bids/*.jsonl';
COPY (
  SELECT auction, day, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
         count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
         min(price) AS lowest, max(price) AS highest, sum(price) // count(*) AS average, sum(price) AS total
  FROM graded_bids GROUP BY auction, day
) TO 'q17.jsonl changes=weights';
