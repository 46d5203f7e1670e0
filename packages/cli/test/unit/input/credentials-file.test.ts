import { describe, expect, test } from "vitest";
import { parseCredentials } from "../../../src/input/credentials-file.ts";

const id = "aws_access_key_id";
const secret = "aws_secret_access_key";

describe("parseCredentials", () => {
  test.each([
    ["two lines", `${id}=AK\n${secret}=s/e+c=\n`],
    ["a profile, spaces and comments", `# a\n[default]\n ${id} = AK  # mine\n ${secret} = s/e+c= ; too\nregion = x\n`],
    ["quotes", `${id} = "AK"\n${secret} = “s/e+c=”\n`],
    ["environment variables", `export AWS_ACCESS_KEY_ID='AK'\nexport AWS_SECRET_ACCESS_KEY='s/e+c='\n`],
    ["a single profile with another name", `[cellar]\n${id}=AK\n${secret}=s/e+c=\n`],
    [
      "the default profile among others",
      `[cellar]\n${id}=NO\n${secret}=NO\n[ default ]\n${id}=AK\n${secret}=s/e+c=\n[roof]\n${id}=NO\n`,
    ],
  ])("accepts %s", (_how, text) => {
    expect(parseCredentials(text)).toEqual({ id: "AK", secret: "s/e+c=" });
  });

  test.each([
    ["", `has no line "${id} = …"`],
    [`[default]\n${id}=AK\n[cellar]\n${secret}=x`, `has no line "${secret} = …"`],
    [`${id}=\n${secret}=x`, `has no line "${id} = …"`],
    [`[a]\n${id}=A\n[b]\n${id}=B`, "has several profiles (a, b) but not [default]. Use a file with one profile"],
  ])("rejects %j", (text, message) => {
    expect(() => parseCredentials(text)).toThrow(message);
  });
});
