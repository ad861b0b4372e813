CREATE TABLE sales (date date, city text, amount decimal(10, 2)) FROM 'sales.csv';
CREATE VIEW cities AS SELECT city, sum(amount) AS total FROM sales GROUP BY ALL;
COPY (FROM cities ORDER BY city) TO 'cities.csv';
SELECT city FROM cities WHERE total = (SELECT max(total) FROM cities);
