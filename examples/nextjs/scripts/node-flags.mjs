// The settings that the site needs from its node. The start script and the tests both use them.

/**
 * @param {string} keyFile the file from `likewise keygen --jwt`
 * @param {string} tokensFile the file from `likewise token read --add-to`
 * @param {string[]} origins the addresses at which browsers open the site
 */
export function nodeFlags(keyFile, tokensFile, origins) {
  return [
    ...["--jwks-file", keyFile],
    ...["--jwt-issuer", "my-site"],
    ...["--jwt-audience", "likes"],
    "--jwt-posts",
    ...["--tokens-file", tokensFile],
    ...origins.flatMap((origin) => ["--cors-origins", origin]),
  ];
}
