// Builds the runbook commands that verify a new certificate by reading it back.
import { listContentUsers } from "../../core/codec/content.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { IssueStep, CertificateStep, Template } from "../../core/model/plan/certificate-step.ts";
import type { Plan, VerifyStoredStep } from "../../core/model/plan/plan.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import { shellQuote } from "../shell.ts";
import { type StepCommands, quotedPath, workFileName } from "./runbook-paths.ts";

export function verifyFileCommands(step: VerifyStoredStep, plan: Plan): StepCommands {
  const steps = allSteps(plan);
  const issue = steps.find(
    (one): one is CertificateStep =>
      (one.kind === "issue" || one.kind === "install") && one.slot === step.slot,
  );
  const stages = steps.filter((one) => one.kind === "stage");
  if (issue?.kind === "issue") {
    const place = readBackLocation(issue, plan);
    return {
      run: readBack(place.object, place.template, { name: workFileName(step.slot), plan }),
      undo: [":"],
    };
  }
  if (issue?.kind === "install") {
    // An installed file starts with its leaf certificate, regardless of the old order.
    const template = issue.template.form === "pem" ? { ...issue.template, index: 0 } : issue.template;
    const object = template.form === "pem" ? template.certificate : template.file;
    return { run: readBack(object, template, { name: workFileName(step.slot), plan }), undo: [":"] };
  }
  const path = `/${step.name.replace(/#.*$/, "")}`;
  const copy = stages.find((one) => parseAddress(one.object).path === path);
  const [user] = copy?.content.form === "kubeconfig" ? copy.content.users : [];
  if (copy === undefined || user === undefined) return { run: [`perennial check -o wide`], undo: [":"] };
  const template: Template = { form: "kubeconfig", file: copy.object, user: user.user };
  return { run: readBack(copy.object, template, { name: workFileName(user.slot), plan }), undo: [":"] };
}

/** Returns the location from which to read back the new certificate: that of the old one, or that of the recreated file. */
function readBackLocation(
  { template, recreates, slot }: IssueStep,
  plan: Plan,
): { readonly object: string; readonly template: Template } {
  if (!recreates && (template.form === "pem" || template.form === "kubeconfig"))
    return { object: template.form === "pem" ? template.certificate : template.file, template };
  if (template.form === "renewed-authority") {
    const { certificate, index } = template;
    return { object: certificate, template: { form: "pem", certificate, index, key: null } };
  }
  const object = recreates?.object ?? "";
  const stage = allSteps(plan).find((one) => one.kind === "stage" && one.object === object);
  const [user] = stage?.kind === "stage" ? listContentUsers(stage.content, slot) : [];
  if (user !== undefined) return { object, template: { form: "kubeconfig", file: object, user } };
  return { object, template: { form: "pem", certificate: object, index: 0, key: null } };
}

function readBack(
  object: string,
  template: Template,
  { name, plan }: { readonly name: string; readonly plan: Plan },
): readonly string[] {
  const read =
    template.form === "pem"
      ? `certificate_of ${quotedPath(object, plan)} ${template.index}`
      : `user_field ${quotedPath(object, plan)} ${shellQuote(template.user)} client-certificate-data`;
  return [
    `${read} > proof.crt && openssl x509 -in proof.crt -noout -serial -enddate`,
    `[ "$(openssl x509 -in proof.crt -noout -fingerprint -sha256)" = "$(openssl x509 -in ${name}.crt -noout -fingerprint -sha256)" ] && echo "${name} ok" || stop "the stored certificate is not the expected one"`,
  ];
}
