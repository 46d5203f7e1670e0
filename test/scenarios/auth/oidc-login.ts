// A credential plugin for kubectl with the arguments of kubelogin. It logs in with an authorization code and PKCE, and fills in the
// provider's forms as the user in $LOGIN, where kubelogin would open a browser.
import { createHash, randomBytes } from "node:crypto";
import { setDefaultCACertificates } from "node:tls";
import { parseArgs } from "node:util";

const { values } = parseArgs({
  allowPositionals: true,
  options: {
    "oidc-issuer-url": { type: "string", default: "" },
    "oidc-client-id": { type: "string", default: "" },
    "oidc-extra-scope": { type: "string", multiple: true, default: [] },
    "certificate-authority-data": { type: "string", default: "" },
  },
});
setDefaultCACertificates([Buffer.from(values["certificate-authority-data"], "base64").toString()]);

const client = { client_id: values["oidc-client-id"], redirect_uri: "http://localhost:8000" };
const verifier = randomBytes(32).toString("base64url");
const cookies = new Map<string, string>();

async function request(url: string | URL, form?: Record<string, string>): Promise<Response> {
  const response = await fetch(url, {
    redirect: "manual",
    signal: AbortSignal.timeout(30_000),
    headers: { cookie: [...cookies.values()].join("; ") },
    ...(form && { method: "POST", body: new URLSearchParams(form) }),
  });
  if (response.status >= 400) throw new Error(`${url} responded with ${response.status}: ${await response.text()}`);
  for (const [pair = ""] of response.headers.getSetCookie().map((line) => line.split(";"))) {
    cookies.set(pair.slice(0, pair.indexOf("=")), pair);
  }
  return response;
}

/** Follows the redirects through the forms for login and consent. */
async function authorize(start: URL): Promise<string> {
  let url = start;
  while (url.origin === start.origin) {
    let response = await request(url);
    if (response.status === 200) {
      const [, prompt = ""] = /name="prompt" value="(\w+)"/.exec(await response.text()) ?? [];
      response = await request(url, { prompt, login: process.env.LOGIN ?? "", password: "any" });
    }
    url = new URL(response.headers.get("location") ?? "about:blank", url);
  }
  const code = url.searchParams.get("code");
  if (code === null) throw new Error(`the login ended at ${url}`);
  return code;
}

const discovery = await request(`${values["oidc-issuer-url"]}/.well-known/openid-configuration`);
const endpoints = (await discovery.json()) as { authorization_endpoint: string; token_endpoint: string };
const query = new URLSearchParams({
  ...client,
  response_type: "code",
  scope: ["openid", ...values["oidc-extra-scope"]].join(" "),
  code_challenge: createHash("sha256").update(verifier).digest("base64url"),
  code_challenge_method: "S256",
});
const code = await authorize(new URL(`${endpoints.authorization_endpoint}?${query}`));
const grant = { ...client, grant_type: "authorization_code", code, code_verifier: verifier };
const { id_token: token } = (await (await request(endpoints.token_endpoint, grant)).json()) as { id_token: string };
console.log(
  JSON.stringify({ apiVersion: "client.authentication.k8s.io/v1", kind: "ExecCredential", status: { token } }),
);
