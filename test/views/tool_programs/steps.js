// Reports the steps of a tool to test/views/tools, as one line of JSON for each.
const { inspect } = require("node:util");

// An error does not keep the later steps from running. The text of an answer shows the types of its values.
async function step(name, ask) {
  let outcome;
  try {
    outcome = { answer: inspect(await ask(), { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: 150 }) };
  } catch (error) {
    outcome = { error: [error.message, error.sql ?? error.query].filter(Boolean).join("\nin: ") };
  }
  console.log(JSON.stringify({ name, ...outcome }));
}

module.exports = { step, url: process.argv[2] };
