// Compiles the package as an ES module and for CommonJS. npm runs this when it installs or packs the folder.
import { execFileSync } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const folder = process.cwd();
const compiler = join(folder, "node_modules/typescript/bin/tsc");

// The output goes to stderr, because "npm pack --silent" prints only the name of its file.
const run = (...words) => execFileSync(process.execPath, words, { stdio: ["ignore", 2, 2] });

// npm does not install the tools of a folder that it only links.
if (!existsSync(compiler)) {
  run(process.env.npm_execpath, "ci", "--prefix", folder, "--global=false", "--include=dev", "--ignore-scripts");
}

rmSync("dist", { recursive: true, force: true });
run(compiler, "--noCheck");
run(compiler, "--noCheck", "--module", "commonjs", "--moduleResolution", "bundler", "--verbatimModuleSyntax", "false", "--outDir", "dist/commonjs");
writeFileSync("dist/commonjs/package.json", '{ "type": "commonjs" }\n');
