// A step in which a user writes rows from the editor.
import { assertNoMarkup, button, MARKUP, see } from "./browser";
import { card, editor, signIn, withServer } from "./console";
import type { Context } from "./scene";

export const writesRowsAsTheOwner = (context: Context) =>
  withServer(context, "rules", "CREATE TABLE rules (id int PRIMARY KEY, note text)", async (server, page) => {
    const write = async (statement: string) => {
      await editor(page).fill(statement);
      await button(page, "Write rows").click();
    };
    await write("INSERT INTO rules VALUES (1, 'first')");
    await signIn(page, server.url);
    await see(page, "INSERT 0 1");
    await write("INSERT INTO rules VALUES (1, 'again')");
    await see(page, "duplicate key");
    await write(`UPDATE rules SET note = $$${MARKUP}$$ RETURNING id, note`);
    await see(page, `1 | ${MARKUP}`);
    await see(card(page, "rules"), MARKUP);
    await assertNoMarkup(page);
    await context.shoot("server-write", page);
  });
