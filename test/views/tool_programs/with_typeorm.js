// Reads the server at the URL of its argument through TypeORM.
const { Any, Between, DataSource, EntitySchema, ILike, In, IsNull, JsonContains, Like, MoreThan } = require("typeorm");
const { step, url } = require("./steps");

const typed = (types) => Object.fromEntries(Object.entries(types).map(([name, type], n) => [name, { type, primary: n === 0 }]));
const server = new DataSource({
  type: "postgres",
  url,
  entities: [
    new EntitySchema({ name: "customers", columns: typed({ id: "int", name: "varchar", country: "char" }) }),
    new EntitySchema({ name: "spend", columns: typed({ customer: "int", total: "numeric", orders: "bigint" }) }),
    new EntitySchema({
      name: "orders",
      columns: typed({ id: "bigint", total: "numeric", placed: "timestamptz", due: "date", note: "text", details: "jsonb" }),
      relations: { buyer: { type: "many-to-one", target: "customers", joinColumn: { name: "customer" } } },
    }),
  ],
});
const FILTERS = {
  in: { id: In([3, 5, 99]) },
  any: { id: Any([3, 5, 99]) },
  like: [{ note: Like("%\\%\\_off%") }, { note: ILike("gift%") }, { note: IsNull() }],
  times: { placed: Between(new Date("2026-03-02Z"), new Date("2026-03-03Z")) },
  dates: { due: MoreThan("2026-04-15") },
  JSON: { details: JsonContains({ gift: true }) },
  relation: { buyer: { country: "IN" } },
};

async function withRunner(ask) {
  const runner = server.createQueryRunner();
  try {
    return await ask(runner);
  } finally {
    await runner.release();
  }
}

async function main() {
  await server.initialize();
  const orders = server.getRepository("orders");
  await step("hasTable", () => withRunner(async (runner) => [await runner.hasTable("orders"), await runner.hasTable("nothing")]));
  await step("hasColumn", () => withRunner((runner) => runner.hasColumn("orders", "note")));
  for (const table of ["orders", "customers", "kinds"]) {
    await step(`getTable ${table}`, () => withRunner((runner) => runner.getTable(table)));
    await step(`rows of ${table}`, () => server.query(`SELECT * FROM ${table} ORDER BY id`));
  }
  await step("findOneBy", () => server.getRepository("spend").findOneBy({ customer: 3 }));
  for (const [name, where] of Object.entries(FILTERS)) {
    await step(`filter ${name}`, async () => (await orders.find({ where, order: { id: "ASC" } })).map((order) => order.id));
  }
  await step("page", () => orders.findAndCount({ relations: { buyer: true }, order: { placed: "DESC" }, skip: 4, take: 3 }));
  await step("exists", async () => [await orders.existsBy({ id: 3 }), await orders.existsBy({ id: 99 })]);
  await step("aggregates", async () => [await orders.sum("total"), await orders.average("total"), await orders.maximum("id")]);
  await step("groups", () => orders.createQueryBuilder("o").innerJoin("o.buyer", "c").select("c.country", "country")
    .addSelect("avg(o.total)", "mean").where("o.total > :least", { least: 9.5 }).groupBy("c.country").orderBy("country")
    .getRawMany());
  await step("transaction", () => server.transaction("REPEATABLE READ", (manager) => manager.count("orders")));
  await server.destroy();
}

main();
