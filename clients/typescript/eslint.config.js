import js from "@eslint/js";
import typescript from "typescript-eslint";

export default [
  { ignores: ["dist"] },
  js.configs.recommended,
  ...typescript.configs.recommended,
  {
    rules: {
      // tsc knows the globals.
      "no-undef": "off",
      "max-lines": ["error", 500],
      "max-lines-per-function": ["error", 70],
    },
  },
];
