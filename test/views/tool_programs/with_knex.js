// Reads the server at the URL of its argument through Knex.
const { step, url } = require("./steps");

const knex = require("knex")({ client: "pg", connection: url, pool: { min: 0, max: 1 } });
const ids = () => knex("orders").orderBy("id").pluck("id");

async function main() {
  await step("hasTable", async () => [await knex.schema.hasTable("orders"), await knex.schema.hasTable("nothing")]);
  await step("hasColumn", () => Promise.all(["note", "nothing"].map((name) => knex.schema.hasColumn("orders", name))));
  for (const table of ["orders", "customers", "kinds", "spend"]) {
    await step(`columnInfo of ${table}`, async () => Object.entries(await knex(table).columnInfo()).sort());
    await step(`rows of ${table}`, () => knex(table).orderByRaw("1"));
  }
  await step("first", () => knex("spend").where({ customer: 3 }).first());
  await step("whereIn", () => ids().whereIn("id", [3, 5, 99]).orWhereNull("note"));
  await step("whereIn with pairs", () => ids().whereIn(["id", "customer"], [[3, 3], [8, 1], [9, 9]]));
  await step("whereLike", () => ids().whereLike("note", "%\\%\\_off%").orWhereILike("note", "gift%"));
  await step("whereBetween", () => ids().whereBetween("placed", [new Date("2026-03-02Z"), new Date("2026-03-03Z")]));
  await step("whereJsonPath", () => ids().whereJsonPath("details", "$.size", ">", 1));
  await step("whereJsonSupersetOf", () => ids().whereJsonSupersetOf("details", { gift: true }));
  await step("jsonExtract", () => knex("orders").jsonExtract("details", "$.to.city", "city").orderBy("id").limit(10));
  await step("page", () => knex("orders").select("id").orderBy("note", "desc", "last").orderBy("id").limit(5).offset(7));
  await step("aggregates", () => knex("orders").count().sum("total").avg("total").min("placed").countDistinct({ n: "customer" }));
  await step("groups", () => knex("orders").select("customer").count().groupBy(1).havingRaw("count(*) > ?", [7]).orderBy(1));
  await step("join", () => knex("customers as c").leftJoin("spend as s", "s.customer", "c.id").orderBy("c.id"));
  await step("with", () => knex.with("large", knex("spend").where("total", ">", 220)).from("large").orderBy("customer"));
  await step("distinctOn", () => knex("orders").distinctOn("customer").select("id").orderBy(["customer", "placed"]));
  await step("interval", () => ids().whereRaw("placed < ?::timestamptz + ? * interval '1 hour'", ["2026-03-01Z", 9]));
  await step("transaction", () => knex.transaction((outer) => outer.transaction((inner) => inner("orders").count()),
                                                   { isolationLevel: "repeatable read", readOnly: true }));
  await knex.destroy();
}

main();
