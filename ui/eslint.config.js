import js from "@eslint/js";
import hooks from "eslint-plugin-react-hooks";
import typescript from "typescript-eslint";

const NO_HTML = "Text from users must never be parsed as HTML.";
const HTML_SINKS = "/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML|srcdoc)$/";

export default [
  js.configs.recommended,
  ...typescript.configs.recommendedTypeChecked,
  {
    languageOptions: { parserOptions: { project: true, tsconfigRootDir: new URL(".", import.meta.url).pathname } },
    plugins: { "react-hooks": hooks },
    rules: {
      ...hooks.configs.recommended.rules,
      "react-hooks/immutability": "off", // It serves React's compiler, and does not recognize the refs of Preact.
      eqeqeq: ["error", "smart"],
      "max-lines": ["error", 300],
      "max-lines-per-function": ["error", 70],
      "no-restricted-syntax": [
        "error",
        { selector: `Identifier[name=${HTML_SINKS}]`, message: NO_HTML },
        { selector: `JSXIdentifier[name=${HTML_SINKS}]`, message: NO_HTML },
      ],
      "@typescript-eslint/no-non-null-assertion": "error",
    },
  },
  { files: ["*.js"], ...typescript.configs.disableTypeChecked },
  { files: ["*.js"], languageOptions: { globals: { Buffer: "readonly", process: "readonly", URL: "readonly" } } },
];
