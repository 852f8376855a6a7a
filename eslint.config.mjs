import js from "@eslint/js";
import tseslint from "typescript-eslint";
import { layersRule } from "./tools/eslint-layers.mjs";

export default tseslint.config(
  { ignores: ["dist/", "examples/*/dist/", "dist.partial/", "gen/", "**/node_modules/", ".setup/"] },
  js.configs.recommended,
  {
    files: ["**/*.ts"],
    extends: [...tseslint.configs.strictTypeChecked, ...tseslint.configs.stylisticTypeChecked],
    languageOptions: { parserOptions: { project: "tsconfig.json", tsconfigRootDir: import.meta.dirname } },
    rules: {
      // A number reads the same in a message as in the code.
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      "@typescript-eslint/consistent-type-imports": "error",
      // A gRPC code is any number; the enum names those that are known.
      "@typescript-eslint/no-unsafe-enum-comparison": "off",
    },
  },
  {
    // Rules that use types take most of the time. Tests keep the one that finds an assertion which is not awaited.
    files: ["test/**/*.ts"],
    rules: {
      ...tseslint.configs.disableTypeChecked.rules,
      "@typescript-eslint/no-floating-promises": "error",
    },
  },
  {
    files: ["{provider,components,drivers,cli,policy,testing}/**/*.ts"],
    plugins: { local: { rules: { layers: layersRule } } },
    rules: { "local/layers": "error" },
  },
  {
    files: ["**/*.mjs"],
    languageOptions: {
      globals: {
        process: "readonly",
        console: "readonly",
        URL: "readonly",
        setTimeout: "readonly",
        Buffer: "readonly",
      },
    },
  },
);
