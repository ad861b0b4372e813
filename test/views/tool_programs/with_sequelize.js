// Reads the server at the URL of its argument through Sequelize.
const { DataTypes, Op, QueryTypes, Sequelize, Transaction, col, fn } = require("sequelize");
const { step, url } = require("./steps");

const options = { logging: false, define: { timestamps: false, freezeTableName: true } };
const server = new Sequelize(url, options);
const Customer = server.define("customers", { name: DataTypes.STRING(20), country: DataTypes.CHAR(2) });
const Order = server.define("orders", {
  total: DataTypes.DECIMAL(10, 2), placed: DataTypes.DATE, due: DataTypes.DATEONLY, note: DataTypes.TEXT,
  details: DataTypes.JSONB,
});
const Spend = server.define("spend", { customer: { type: DataTypes.INTEGER, primaryKey: true }, total: DataTypes.DECIMAL });
Order.belongsTo(Customer, { as: "buyer", foreignKey: "customer" });
Customer.hasMany(Order, { foreignKey: "customer" });

const plain = (rows) => rows.map((row) => row.get({ plain: true }));
const FILTERS = {
  in: { id: [3, 5, 99] },
  "not in": { id: { [Op.notIn]: [3, 5, 99] } },
  like: { [Op.or]: [{ note: { [Op.like]: "%\\%\\_off%" } }, { note: { [Op.iLike]: "gift%" } }, { note: null }] },
  regexp: { note: { [Op.regexp]: "^it's [12]" } },
  times: { placed: { [Op.between]: [new Date("2026-03-02Z"), new Date("2026-03-03Z")] } },
  dates: { due: { [Op.gte]: "2026-04-15" } },
  "JSON path": { "details.to.city": "c1" },
  "JSON number": { details: { size: { [Op.gt]: 1 }, gift: true } },
  "JSON contains": { details: { [Op.contains]: { tags: ["t0"] } } },
};

async function inZone(timezone) {
  const other = new Sequelize(url, { ...options, timezone });
  try {
    return await other.query("SELECT placed, placed::text AS text FROM orders WHERE id = 1", { type: QueryTypes.SELECT });
  } finally {
    await other.close();
  }
}

async function main() {
  const catalog = server.getQueryInterface();
  await step("authenticate", () => server.authenticate());
  await step("showAllTables", async () => (await catalog.showAllTables()).sort());
  await step("tableExists", async () => [await catalog.tableExists("orders"), await catalog.tableExists("nothing")]);
  await step("showIndex", () => catalog.showIndex("orders"));
  await step("showConstraint", () => catalog.showConstraint("orders", "orders_pkey"));
  await step("foreign keys", () => catalog.getForeignKeyReferencesForTable("orders"));
  for (const table of ["orders", "customers", "kinds"]) {
    await step(`describeTable ${table}`, async () => Object.entries(await catalog.describeTable(table)).sort());
    await step(`rows of ${table}`, () => server.query(`SELECT * FROM ${table} ORDER BY id`, { type: QueryTypes.SELECT }));
  }
  await step("findByPk", () => Spend.findByPk(3, { raw: true }));
  for (const [name, where] of Object.entries(FILTERS)) {
    await step(`filter ${name}`, async () => (await Order.findAll({ where, order: ["id"] })).map((order) => order.id));
  }
  await step("findAndCountAll", () => Order.findAndCountAll({ order: [["placed", "DESC"]], limit: 3, offset: 4, raw: true }));
  await step("aggregates", async () => [await Order.sum("total"), await Order.max("placed"), await Order.count({ col: "note" })]);
  await step("groups", () => Order.findAll({
    attributes: [[fn("date_trunc", "day", col("placed")), "day"], [fn("avg", col("total")), "mean"]],
    group: ["day"], order: [col("day")], raw: true,
  }));
  await step("belongsTo", async () => plain(await Order.findAll({ include: "buyer", order: ["id"], limit: 3 })));
  await step("hasMany", async () => plain(await Customer.findAll({
    include: { model: Order, attributes: ["id"], where: { total: { [Op.gt]: 40 } } }, order: ["id", [Order, "id"]], limit: 2,
  })));
  await step("bind", () => server.query("SELECT total FROM spend WHERE customer = $1", { bind: [2], type: QueryTypes.SELECT }));
  await step("transaction", () => server.transaction({ isolationLevel: Transaction.ISOLATION_LEVELS.REPEATABLE_READ },
                                                     (transaction) => Order.count({ transaction })));
  await step("offset as the zone", () => inZone("+05:30"));
  await step("named zone", () => inZone("America/Chicago"));
  await server.close();
}

main();
