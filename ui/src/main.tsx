import { render } from "preact";

import { App } from "./app";
import { Session } from "./session";
import { startTheme } from "./theme";

startTheme();
render(
  <Session>
    <App />
  </Session>,
  document.body,
);
