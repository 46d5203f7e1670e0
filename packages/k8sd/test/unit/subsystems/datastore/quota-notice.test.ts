import { describe, expect, test } from "vitest";
import { quotaNotice } from "../../../../src/subsystems/datastore/quota-notice.ts";

const mebi = 1024 ** 2;
const alarm = ["memberID:1 alarm:NOSPACE "];

const noticeOf = (inUse: number, errors: readonly string[] = [], engine = "sqlite") =>
  quotaNotice(
    { dbSize: 32 * mebi, dbSizeInUse: inUse * mebi, dbSizeQuota: 32 * mebi, errors },
    {
      spec: { datastore: { engine } as never, paths: { args: "/args" } },
      services: { unitOf: (name) => `k8s-${name}.service` },
      consumer: async () => "configmaps in default",
    },
  );

describe("quotaNotice", () => {
  test("warns from 80 % in use", async () => {
    expect(await noticeOf(25)).toBeUndefined();
    expect(await noticeOf(26)).toMatchObject({ harmless: true, message: expect.stringContaining("81 % of its quota") });
  });

  test("reports a full datastore with its size, what fills it, and a command that needs no write", async () => {
    expect(await noticeOf(31.7, alarm)).toEqual({
      reason: "QuotaFull",
      rootCause: true,
      message:
        "the datastore is full (31.7 MiB of 32.0 MiB, mostly configmaps in default) and refuses writes. Delete objects, or raise the quota as root: run 'echo --quota-backend-bytes=67108864 >> /args/k8s-datastore && systemctl restart k8s-k8s-datastore.service'",
    });
    expect((await noticeOf(31.7, alarm, "etcd"))?.message).toMatch(/on each control plane in turn: .*\/args\/etcd /);
  });

  test("asks for nothing more when there is room again", async () => {
    expect((await noticeOf(5, alarm))?.message).toMatch(/has room again .* resumes writes within a minute$/);
    expect((await noticeOf(5, alarm, "etcd"))?.message).toMatch(/must be set on each control plane$/);
  });

  test("leaves the maintenance of an external etcd to its owner", async () => {
    expect((await noticeOf(5, alarm, "external"))?.message).toMatch(/raise its quota; then .* disarm its alarm$/);
  });
});
