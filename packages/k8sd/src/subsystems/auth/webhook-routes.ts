import { type SubjectAccessReview, subjectAccessReview } from "@k8sd/api-types";
import { errorText } from "@k8sd/lib/app-error.ts";
import { decode } from "../../core/http/body.ts";
import { answersRaw, type Endpoint } from "../../core/http/endpoint.ts";
import { nodeIdOfUid } from "../../core/pki/node-identity.ts";
import type { AuthApi } from "./api.ts";

export function webhookRoutes(api: Pick<AuthApi, "isMember">): readonly Endpoint[] {
  return [
    /** kube-apiserver asks about the certificates of nodes that are not in its list of members. */
    answersRaw("reviewNodeAccess", async (_context, body) => {
      let review: SubjectAccessReview;
      try {
        review = decode(subjectAccessReview, body, false);
      } catch (error) {
        return { status: 400, body: refused(`cannot read the SubjectAccessReview: ${errorText(error)}`) };
      }
      const id = nodeIdOfUid(review.spec.uid);
      // A new member: kube-apiserver's list is updated in a moment. The next authorizer decides about the request.
      if (id !== undefined && api.isMember(id)) return { status: 200, body: answer({ allowed: false }) };
      return { status: 200, body: refused("the certificate belongs to a node that is not a member of the cluster") };
    }),
  ];
}

function refused(reason: string): SubjectAccessReview {
  return answer({ allowed: false, denied: true, reason });
}

function answer(status: NonNullable<SubjectAccessReview["status"]>): SubjectAccessReview {
  return { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", spec: { uid: "" }, status };
}
