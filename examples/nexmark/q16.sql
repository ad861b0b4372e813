CREATE VIEW graded_bids AS
  SELECT auction, bidder, price, channel, strftime(date_time, '%Y-%m-%d') AS day, strftime(date_time, '%H:%M') AS clock,
         price < 10000 AS low, price BETWEEN 10000 AND 999999 AS middle, price >= 1000000 AS high
  FROM 'bids/*.jsonl';
COPY (
  SELECT channel, day, max(clock) AS minute, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
         count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
         count(DISTINCT bidder) AS bidders, count(DISTINCT bidder) FILTER (WHERE low) AS low_bidders,
         count(DISTINCT bidder) FILTER (WHERE middle) AS middle_bidders, count(DISTINCT bidder) FILTER (WHERE high) AS high_bidders,
         count(DISTINCT auction) AS auctions, count(DISTINCT auction) FILTER (WHERE low) AS low_auctions,
         count(DISTINCT auction) FILTER (WHERE middle) AS middle_auctions, count(DISTINCT auction) FILTER (WHERE high) AS high_auctions
  FROM graded_bids GROUP BY channel, day
) TO 'q16.jsonl changes=weights';
