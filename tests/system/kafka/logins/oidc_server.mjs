// An OIDC server that gives signed tokens to its clients. Its only argument is a JSON file with the settings below.
// It serves HTTPS for clients, and HTTP for the broker that fetches its keys. Both stay the same after a restart.
import { generateKeyPairSync } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { createRequire } from "node:module";

const settings = JSON.parse(readFileSync(process.argv[2]));
const { default: Provider } = await import(createRequire(`${settings.modules}/`).resolve("oidc-provider"));

if (!existsSync(settings.signingKey)) {
  const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
  writeFileSync(settings.signingKey, JSON.stringify({ ...key, kid: "only", use: "sig", alg: "RS256" }));
}

const provider = new Provider(settings.issuer, {
  clients: Object.keys(settings.tokenSeconds).map((id) => (
    { client_id: id, client_secret: settings.clientSecret, grant_types: ["client_credentials"], redirect_uris: [], response_types: [] })),
  jwks: { keys: [JSON.parse(readFileSync(settings.signingKey))] },
  ttl: { ClientCredentials: (context, token, client) => settings.tokenSeconds[client.clientId] },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      enabled: true,
      defaultResource: () => "urn:kafka",
      getResourceServerInfo: () => ({ scope: "kafka", audience: "kafka", accessTokenFormat: "jwt" }),
    },
  },
});
provider.on("grant.success", () => console.log("token"));

const identity = { cert: readFileSync(settings.certificate), key: readFileSync(settings.key) };
http.createServer(provider.callback()).listen(settings.port + 1, "127.0.0.1", () => {
  https.createServer(identity, provider.callback()).listen(settings.port, "127.0.0.1", () => console.log("listening"));
});
