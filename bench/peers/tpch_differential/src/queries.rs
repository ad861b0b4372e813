//! The queries, with the parameters of bench/sql/tpch_queries.py.
//!
//! Filters and projections come before the first arrangement, and joins are ordered by hand. A sum travels in the weight of its
//! key, so an arrangement has one entry for each key. A count goes with it, because a group whose sum is zero still exists.
use std::cmp::Reverse;

use differential_dataflow::operators::{CountTotal, ThresholdTotal};
use serde::Deserialize;
use serde_json::json;

use crate::dataflow::{least, Dataflow, View};
use crate::tables::{Cents, Date, Key, Word};

/// Declares the columns that a query reads of a table.
macro_rules! row {
    ($name:ident { $($column:ident: $type:ty),* }) => {
        #[derive(Deserialize)]
        struct $name { $($column: $type),* }
    };
}

pub fn build(query: &str, dataflow: &mut Dataflow) -> View {
    match query {
        "q1" => q1(dataflow),
        "q3" => q3(dataflow),
        "q4" => q4(dataflow),
        "q5" => q5(dataflow),
        "q6" => q6(dataflow),
        "q10" => q10(dataflow),
        "q12" => q12(dataflow),
        "q18" => q18(dataflow),
        _ => panic!("there is no dataflow for {query}"),
    }
}

/// The result has four decimal places.
fn discounted(price: &Cents, discount: &Cents) -> isize {
    price.0 * (100 - discount.0)
}

fn decimal(units: isize, places: i32) -> f64 {
    units as f64 / 10f64.powi(places)
}

fn date(digits: u32) -> String {
    format!("{}-{:02}-{:02}", digits / 10_000, digits / 100 % 100, digits % 100)
}

fn q1(dataflow: &mut Dataflow) -> View {
    row!(Line { l_returnflag: char, l_linestatus: char, l_quantity: Cents, l_extendedprice: Cents, l_discount: Cents, l_tax: Cents,
                l_shipdate: Date });
    let lines = dataflow.table("lineitem", |l: Line| {
        let revenue = discounted(&l.l_extendedprice, &l.l_discount);
        let sums = (l.l_quantity.0, l.l_extendedprice.0, revenue, revenue * (100 + l.l_tax.0));
        (l.l_shipdate.0 <= 1998_09_02).then_some(((l.l_returnflag, l.l_linestatus), (sums, l.l_discount.0, 1isize)))
    });
    dataflow.view(lines.explode(Some).count_total(), |&((flag, status), ((quantity, price, revenue, charge), discount, count))| {
        let mean = |sum| decimal(sum, 2) / count as f64;
        json!([flag, status, decimal(quantity, 2), decimal(price, 2), decimal(revenue, 4), decimal(charge, 6), mean(quantity),
               mean(price), mean(discount), count])
    })
}

fn q3(dataflow: &mut Dataflow) -> View {
    row!(Customer { c_custkey: Key, c_mktsegment: Word });
    row!(Order { o_orderkey: Key, o_custkey: Key, o_orderdate: Date, o_shippriority: i32 });
    row!(Line { l_orderkey: Key, l_extendedprice: Cents, l_discount: Cents, l_shipdate: Date });
    let customers = dataflow.table("customer", |c: Customer| (&c.c_mktsegment == "BUILDING").then_some(c.c_custkey));
    let orders = dataflow.table("orders", |o: Order| {
        (o.o_orderdate.0 < 1995_03_15).then_some((o.o_custkey, (o.o_orderkey, (o.o_orderdate.0, o.o_shippriority))))
    });
    let lines = dataflow.table("lineitem", |l: Line| {
        (l.l_shipdate.0 > 1995_03_15).then_some((l.l_orderkey, (discounted(&l.l_extendedprice, &l.l_discount), 1isize)))
    });
    let orders = orders.semijoin(customers).map(|(_, order)| order).arrange_by_key();
    let revenues = lines.explode(Some).arrange_by_self().join_core(orders, |&key, _, &order| Some((key, order))).count_total();
    let ranked = revenues.map(|((key, (day, priority)), (revenue, _))| (Reverse(revenue), day, key, priority));
    dataflow.view(least(ranked, 10), |&(revenue, day, key, priority)| json!([key, decimal(revenue.0, 4), date(day), priority]))
}

fn q4(dataflow: &mut Dataflow) -> View {
    row!(Order { o_orderkey: Key, o_orderdate: Date, o_orderpriority: Word });
    row!(Line { l_orderkey: Key, l_commitdate: Date, l_receiptdate: Date });
    let orders = dataflow.table("orders", |o: Order| {
        (1993_07_01..1993_10_01).contains(&o.o_orderdate.0).then_some((o.o_orderkey, o.o_orderpriority))
    });
    let late = dataflow.table("lineitem", |l: Line| (l.l_commitdate.0 < l.l_receiptdate.0).then_some(l.l_orderkey));
    let counts = orders.semijoin(late).distinct_total().map(|(_, priority)| priority).count_total();
    dataflow.view(counts, |(priority, count)| json!([priority, count]))
}

fn q5(dataflow: &mut Dataflow) -> View {
    row!(Region { r_regionkey: Key, r_name: Word });
    row!(Nation { n_nationkey: Key, n_regionkey: Key, n_name: Word });
    row!(Supplier { s_suppkey: Key, s_nationkey: Key });
    row!(Customer { c_custkey: Key, c_nationkey: Key });
    row!(Order { o_orderkey: Key, o_custkey: Key, o_orderdate: Date });
    row!(Line { l_orderkey: Key, l_suppkey: Key, l_extendedprice: Cents, l_discount: Cents });
    let regions = dataflow.table("region", |r: Region| (&r.r_name == "ASIA").then_some(r.r_regionkey));
    let nations = dataflow.table("nation", |n: Nation| Some((n.n_regionkey, (n.n_nationkey, n.n_name))));
    let suppliers = dataflow.table("supplier", |s: Supplier| Some((s.s_suppkey, s.s_nationkey)));
    let customers = dataflow.table("customer", |c: Customer| Some((c.c_nationkey, c.c_custkey)));
    let orders = dataflow.table("orders", |o: Order| {
        (1994_01_01..1995_01_01).contains(&o.o_orderdate.0).then_some((o.o_custkey, o.o_orderkey))
    });
    let lines = dataflow.table("lineitem", |l: Line| {
        Some(((l.l_orderkey, l.l_suppkey), (discounted(&l.l_extendedprice, &l.l_discount), 1isize)))
    });
    let nations = nations.semijoin(regions).map(|(_, nation)| nation).arrange_by_key();
    let customers = customers.join_core(nations.clone(), |&nation, &customer, _| Some((customer, nation)));
    let orders = orders.join_map(customers, |_, &order, &nation| (order, nation));
    let revenues = lines
        .explode(Some)
        .join_map(orders, |_, &supplier, &nation| (supplier, nation))
        .join_map(suppliers, |_, &buyer, &seller| (buyer, seller))
        .flat_map(|(buyer, seller)| (buyer == seller).then_some(buyer))
        .arrange_by_self()
        .join_core(nations, |_, _, &name| Some(name))
        .count_total();
    dataflow.view(revenues, |(name, (revenue, _))| json!([name, decimal(*revenue, 4)]))
}

fn q6(dataflow: &mut Dataflow) -> View {
    row!(Line { l_quantity: Cents, l_extendedprice: Cents, l_discount: Cents, l_shipdate: Date });
    let lines = dataflow.table("lineitem", |l: Line| {
        ((1994_01_01..1995_01_01).contains(&l.l_shipdate.0) && (5..=7).contains(&l.l_discount.0) && l.l_quantity.0 < 24_00)
            .then_some(((), (l.l_extendedprice.0 * l.l_discount.0, 1isize)))
    });
    dataflow.view(lines.explode(Some).count_total(), |&(_, (revenue, _))| json!([decimal(revenue, 4)]))
}

fn q10(dataflow: &mut Dataflow) -> View {
    row!(Nation { n_nationkey: Key, n_name: Word });
    row!(Customer { c_custkey: Key, c_nationkey: Key, c_acctbal: Cents, c_name: String, c_address: String, c_phone: String,
                    c_comment: String });
    row!(Order { o_orderkey: Key, o_custkey: Key, o_orderdate: Date });
    row!(Line { l_orderkey: Key, l_extendedprice: Cents, l_discount: Cents, l_returnflag: char });
    let nations = dataflow.table("nation", |n: Nation| Some((n.n_nationkey, n.n_name)));
    let customers = dataflow.table("customer", |c: Customer| {
        Some((c.c_custkey, (c.c_nationkey, Box::new((c.c_acctbal.0, c.c_name, c.c_address, c.c_phone, c.c_comment)))))
    });
    let orders = dataflow.table("orders", |o: Order| {
        (1993_10_01..1994_01_01).contains(&o.o_orderdate.0).then_some((o.o_orderkey, o.o_custkey))
    });
    let lines = dataflow.table("lineitem", |l: Line| {
        (l.l_returnflag == 'R').then_some((l.l_orderkey, (discounted(&l.l_extendedprice, &l.l_discount), 1isize)))
    });
    let ranked = lines
        .explode(Some)
        .arrange_by_self()
        .join_core(orders.arrange_by_key(), |_, _, &customer| Some(customer))
        .count_total()
        .join_map(customers, |&key, &(revenue, _), (nation, details)| (*nation, (revenue, key, details.clone())))
        .join_map(nations, |_, (revenue, key, details), &nation| (Reverse(*revenue), *key, nation, details.clone()));
    dataflow.view(least(ranked, 20), |(revenue, key, nation, details)| {
        let (balance, name, address, phone, comment) = &**details;
        json!([key, name, decimal(revenue.0, 4), decimal(*balance, 2), nation, address, phone, comment])
    })
}

fn q12(dataflow: &mut Dataflow) -> View {
    row!(Order { o_orderkey: Key, o_orderpriority: Word });
    row!(Line { l_orderkey: Key, l_shipmode: Word, l_shipdate: Date, l_commitdate: Date, l_receiptdate: Date });
    let orders = dataflow.table("orders", |o: Order| {
        Some((o.o_orderkey, matches!(o.o_orderpriority.as_str(), "1-URGENT" | "2-HIGH")))
    });
    let lines = dataflow.table("lineitem", |l: Line| {
        let is_late = l.l_shipdate.0 < l.l_commitdate.0 && l.l_commitdate.0 < l.l_receiptdate.0;
        (is_late && matches!(l.l_shipmode.as_str(), "MAIL" | "SHIP") && (1994_01_01..1995_01_01).contains(&l.l_receiptdate.0))
            .then_some((l.l_orderkey, l.l_shipmode))
    });
    let counts = lines.join_map(orders, |_, &mode, &is_high| (mode, (isize::from(is_high), isize::from(!is_high))));
    dataflow.view(counts.explode(Some).count_total(), |(mode, (high, low))| json!([mode, high, low]))
}

fn q18(dataflow: &mut Dataflow) -> View {
    row!(Customer { c_custkey: Key, c_name: String });
    row!(Order { o_orderkey: Key, o_custkey: Key, o_orderdate: Date, o_totalprice: Cents });
    row!(Line { l_orderkey: Key, l_quantity: Cents });
    let customers = dataflow.table("customer", |c: Customer| Some((c.c_custkey, c.c_name)));
    let orders = dataflow.table("orders", |o: Order| Some((o.o_orderkey, (o.o_custkey, o.o_totalprice.0, o.o_orderdate.0))));
    let lines = dataflow.table("lineitem", |l: Line| Some((l.l_orderkey, l.l_quantity.0)));
    let ranked = lines
        .explode(Some)
        .count_total()
        .filter(|&(_, quantity)| quantity > 300_00)
        .join_map(orders, |&key, &quantity, &(customer, price, day)| (customer, (Reverse(price), day, key, quantity)))
        .join_map(customers, |&customer, &order, name| (order, customer, name.clone()));
    dataflow.view(least(ranked, 100), |((price, day, key, quantity), customer, name)| {
        json!([name, customer, key, date(*day), decimal(price.0, 2), decimal(*quantity, 2)])
    })
}
