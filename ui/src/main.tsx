import { render } from "preact";

render(<h1>RainStorm</h1>, document.body);
