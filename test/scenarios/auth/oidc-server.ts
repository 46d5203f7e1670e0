// An OpenID provider for a test host: oidc-server.ts ISSUER CERTIFICATE KEY
// Its login page accepts every name with any password.
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { Provider } from "oidc-provider";

const [issuer = "", certificate = "", key = ""] = process.argv.slice(2);

const claimsByName: Readonly<Record<string, object>> = {
  bea: { groups: ["admins"], team: "ops" },
  cem: { groups: ["system:masters"], team: "ops" },
  dan: { email_verified: false },
};

const provider = new Provider(issuer, {
  clients: ["kubernetes", "wiki"].map((id) => ({
    client_id: id,
    token_endpoint_auth_method: "none",
    redirect_uris: ["http://localhost:8000"],
  })),
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  cookies: { keys: ["test"] },
  claims: { openid: ["sub", "groups", "team"], email: ["email", "email_verified"] },
  conformIdTokenClaims: false,
  findAccount: (_context: unknown, name: string) => ({
    accountId: name,
    claims: () => ({ sub: name, email: `${name}@example.com`, email_verified: true, ...claimsByName[name] }),
  }),
});

const tls = { cert: readFileSync(certificate), key: readFileSync(key) };
createServer(tls, provider.callback()).listen(Number(new URL(issuer).port), "127.0.0.1");
