// Finds the binary of Likewise for this machine. The command `likewise` and the module `likewise/testing` both use it.

const fs = require("node:fs");
const path = require("node:path");

/** The platforms for which a release has a binary. deploy/package/npm-server has the same list. */
const PLATFORMS = ["linux-x64", "linux-arm64"];

const HOW_TO_BUILD = `To build the binary, install Rust and run this in a checkout of Likewise:

    cargo install --locked --path crates/likewise

This package then finds the binary on PATH.`;

/**
 * Returns the path of the binary in this platform's package, or else the path of a binary on PATH.
 * Throws an error with the remedy if this machine has neither.
 * @returns {string}
 */
function findBinary() {
  try {
    return findInPackage();
  } catch (error) {
    // npm puts this package's command first on PATH, where the command would hide a binary that the user has built.
    const binary = findOnPath();
    if (binary === undefined) throw error;
    return binary;
  }
}

/** @returns {string} */
function findInPackage() {
  const platform = `${process.platform}-${process.arch}`;
  if (!PLATFORMS.includes(platform)) {
    throw new Error(`likewise-server has no binary for ${platform}, only for ${PLATFORMS.join(" and ")}.\n${HOW_TO_BUILD}`);
  }
  const glibc = glibcVersion();
  if (glibc === undefined) {
    throw new Error(
      "the binary of likewise-server needs glibc, but this system has another C library, such as the musl of Alpine Linux.\n" +
        `In a container, use an image that is based on Debian.\n${HOW_TO_BUILD}`,
    );
  }

  const manifestPath = findManifest(`likewise-server-${platform}`);
  /** @type {{ oldestGlibc: string }} */
  const { oldestGlibc } = JSON.parse(fs.readFileSync(manifestPath, "utf8"));
  if (glibc.localeCompare(oldestGlibc, "en", { numeric: true }) < 0) {
    throw new Error(
      `the binary of likewise-server needs glibc ${oldestGlibc} or later, but this system has ${glibc}.\n${HOW_TO_BUILD}`,
    );
  }
  return path.join(path.dirname(manifestPath), "bin", "likewise");
}

/**
 * @param {string} name is the name of a platform's package
 * @returns {string}
 */
function findManifest(name) {
  // Only a likewise-server that was packed to be installed from a file has this copy.
  const included = path.join(__dirname, name, "package.json");
  if (fs.existsSync(included)) return included;
  try {
    return require.resolve(`${name}/package.json`);
  } catch (cause) {
    throw new Error(
      `the binary is in the optional dependency ${name}, which is not installed.\n` +
        "If you have left out optional dependencies, run: npm install --include=optional\n" +
        `If you have installed likewise-server from a file, also install the file ${name}-VERSION.tgz.\n${HOW_TO_BUILD}`,
      { cause },
    );
  }
}

/** @returns {string | undefined} a version such as "2.36", or undefined if the system has another C library */
function glibcVersion() {
  // Otherwise the report looks up the host name of each open socket, which can take seconds.
  const reporter = /** @type {NodeJS.ProcessReport & { excludeNetwork: boolean }} */ (process.report);
  const excludedNetwork = reporter.excludeNetwork;
  reporter.excludeNetwork = true;
  const report = /** @type {{ header: { glibcVersionRuntime?: string } }} */ (reporter.getReport());
  reporter.excludeNetwork = excludedNetwork;
  return report.header.glibcVersionRuntime;
}

/** @returns {string | undefined} */
function findOnPath() {
  const folders = (process.env.PATH ?? "").split(path.delimiter).filter((folder) => folder !== "");
  return folders.map((folder) => path.resolve(folder, "likewise")).find(isBinary);
}

/**
 * A script does not count, because the script may be this package's own command, which would then start itself endlessly.
 * @param {string} file
 * @returns {boolean}
 */
function isBinary(file) {
  let descriptor;
  try {
    fs.accessSync(file, fs.constants.X_OK);
    descriptor = fs.openSync(file, "r");
    const start = Buffer.alloc(2);
    fs.readSync(descriptor, start);
    return start.toString() !== "#!";
  } catch {
    return false;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

module.exports = { findBinary };
