// "tests/run.sh lint" selects the files, and sets NODE_PATH to the packages that install-eslint.sh has installed.
const js = require("@eslint/js");
const globals = require("globals");

const browserFiles = ["**/wwwroot/**", "**/Dashboard/Assets/**"];

module.exports = [
  // Match every selected file, including a script without an extension.
  { ...js.configs.recommended, files: [() => true] },
  { files: browserFiles, languageOptions: { globals: globals.browser } },
  { ignores: browserFiles, languageOptions: { globals: globals.node } },
];
