COPY (
  SELECT p.name, p.city, p.state, a.id
  FROM 'auctions/*.jsonl' AS a JOIN 'persons/*.jsonl' AS p ON a.seller = p.id
  WHERE a.category = 10 AND p.state IN ('or', 'id', 'ca')
) TO 'q3.jsonl';
