// Builds the runbook commands that issue a certificate, install an externally signed one, or reuse an existing one.
import { daySeconds } from "../../core/model/duration.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type {
  Correction,
  RemovePendingKeyStep,
  InstallStep,
  IssueStep,
  IssueTemplate,
  RenewedAuthority,
  ReuseCertificateStep,
  Template,
} from "../../core/model/plan/certificate-step.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { authoritySlotOf, issuedHere } from "../../core/plan/ca/authority.ts";
import { shellQuote } from "../shell.ts";
import { type StepCommands, quotedPath, workFileName } from "./runbook-paths.ts";

export function issueCommands(step: IssueStep, plan: Plan): StepCommands {
  const { template } = step;
  if (template.form === "authority") return authorityCommands(step, template.commonName);
  if (template.form === "renewed-authority") return successorCommands(step, template, plan);
  if (step.isSelfSigned && template.form === "pem") return selfSignedCommands(step, template, plan);
  const name = workFileName(step.slot);
  const [file, key] = issuerFiles(step, plan);
  // openssl signs with the first certificate in a file, so the issuer has to be extracted from a bundle.
  const isAmongOthers =
    step.isChained ??
    (step.authoritySha256 !== issuedHere && plan.notices.some(({ code }) => code === "authority-bundle"));
  const certificate = isAmongOthers ? `${name}.issuer.crt` : file;
  const days = Math.floor(step.validitySeconds / daySeconds);
  const add = addedNames(step);
  return {
    run: [
      ...(isAmongOthers ? [`certificate_with ${file} ${step.authoritySha256} > ${certificate}`] : []),
      `openssl x509 -in ${certificate} -noout -serial -enddate${step.authoritySha256 === issuedHere ? "" : ` # serial=${step.authoritySerialHex.toUpperCase()}`}`,
      `pair ${certificate} ${key}`,
      ...(template.form === "profile"
        ? [...newKey(step.key.algorithm, name), ...requestCommands(template, { name, add })]
        : [
            ...takeOld(template, name, plan),
            ...keyCommands(step, template, { name, plan }),
            requestOf(step, name),
            `openssl req -in ${name}.csr -noout -subject`,
            `extensions ${name}.old.crt${add === "" ? "" : ` ${shellQuote(add)}`} > ${name}.ext`,
            ...(step.correction ? correctExtensions(step.correction, `${name}.ext`) : []),
            `cat ${name}.ext`,
          ]),
      `DAYS=$(( (${Math.floor(step.notAfterCap / 1000)} - $(date +%s)) / 86400 )); [ "$DAYS" -le ${days} ] || DAYS=${days}; [ "$DAYS" -ge 1 ] || stop "the CA has expired or expires within a day"`,
      `for_issuer ${certificate} ${name}.${template.form === "profile" ? "new" : "ext"} > ${name}.cnf`,
      `openssl x509 -req -in ${name}.csr -CA ${certificate} -CAkey ${key} -set_serial "0x1$(openssl rand -hex 7)" -days "$DAYS" -sha256 -extfile ${name}.cnf -out ${name}.crt`,
      `openssl verify -partial_chain -CAfile ${certificate} ${name}.crt`,
      ...(step.isChained ? [`cat ${certificate} >> ${name}.crt`] : []),
      `pair ${name}.crt ${name}.key`,
      ...(template.form === "profile" || step.correction
        ? [`openssl x509 -in ${name}.crt -noout -text | sed -n '/X509v3 extensions/,/Signature/p'`]
        : [`extensions ${name}.crt | diff ${name}.ext - && echo "extensions ok"`]),
    ],
    undo: [`rm -f ${name}.*`],
  };
}

function addedNames({ addSans }: IssueStep): string {
  return addSans.map((san) => `${san.kind === "ip" ? "IP" : "DNS"}:${san.value}`).join(",");
}

function selfSignedCommands(step: IssueStep, template: Template, plan: Plan): StepCommands {
  const name = workFileName(step.slot);
  const days = Math.floor(step.validitySeconds / daySeconds);
  const add = addedNames(step);
  return {
    run: [
      ...takeOld(template, name, plan),
      ...keyCommands(step, template, { name, plan }),
      requestOf(step, name),
      `openssl req -in ${name}.csr -noout -subject`,
      `extensions ${name}.old.crt${add === "" ? "" : ` ${shellQuote(add)}`} > ${name}.ext`,
      `grep -v '^authorityKeyIdentifier' ${name}.ext > ${name}.cnf`,
      `openssl x509 -req -in ${name}.csr -signkey ${name}.key -set_serial "0x1$(openssl rand -hex 7)" -days ${days} -sha256 -extfile ${name}.cnf -out ${name}.crt`,
      `pair ${name}.crt ${name}.key`,
      `extensions ${name}.crt | diff ${name}.ext - && echo "extensions ok"`,
    ],
    undo: [`rm -f ${name}.*`],
  };
}

/** Returns the command that creates the CSR. It keeps the old subject unless the plan corrects it. */
function requestOf({ correction }: IssueStep, name: string): string {
  if (correction?.subject === undefined)
    return `openssl x509 -x509toreq -in ${name}.old.crt -signkey ${name}.key -out ${name}.csr`;
  return `openssl req -new -key ${name}.key -subj ${shellQuote(subjectArgument(correction.subject))} -out ${name}.csr`;
}

/** Returns the commands that replace the old certificate's extensions with those that its role requires. */
function correctExtensions(
  { usages = [], anew, withoutSans = [] }: Correction,
  file: string,
): readonly string[] {
  const names = withoutSans.map(
    ({ kind, value }) =>
      `-e ${shellQuote(`/^subjectAltName=/s/${kind === "ip" ? "IP" : "DNS"}:${value.replace(/\./g, "[.]")}\\(,\\|$\\)//`)}`,
  );
  const replaced = [
    ...(anew === undefined ? [] : ["keyUsage", "basicConstraints"]),
    ...(usages.length === 0 ? [] : ["extendedKeyUsage"]),
  ];
  const lines = [
    ...(anew === undefined
      ? []
      : ["keyUsage=critical,digitalSignature,keyEncipherment", "basicConstraints=critical,CA:FALSE"]),
    ...(usages.length === 0 ? [] : [`extendedKeyUsage=${usages.join(",")}`]),
  ];
  const edits = [
    ...replaced.map((field) => `-e ${shellQuote(`/^${field}=/d`)}`),
    ...names,
    `-e ${shellQuote("/^subjectAltName=/s/,$//")}`,
  ];
  return [
    `sed ${edits.join(" ")} ${file} > ${file}.new && mv -f ${file}.new ${file}`,
    ...(lines.length === 0 ? [] : [`printf '%s\\n' ${lines.map(shellQuote).join(" ")} >> ${file}`]),
  ];
}

/** Returns the CA's certificate and key files. For a CA that an earlier step issued, these are the working files. */
function issuerFiles(step: IssueStep, plan: Plan): readonly [string, string] {
  if (step.authoritySha256 !== issuedHere)
    return [quotedPath(step.authorityCertificate, plan), quotedPath(step.authorityKey, plan)];
  const authority = workFileName(authoritySlotOf(step));
  return [`${authority}.crt`, `${authority}.key`];
}

/** Returns the commands that create a CSR and extensions from the plan, if there is no old certificate to copy them from. */
function requestCommands(
  { commonName, organizations, usages }: Extract<IssueTemplate, { readonly form: "profile" }>,
  { name, add }: { readonly name: string; readonly add: string },
): readonly string[] {
  const lines = [
    "keyUsage=critical,digitalSignature,keyEncipherment",
    `extendedKeyUsage=${usages.join(",")}`,
    "basicConstraints=critical,CA:FALSE",
    ...(add === "" ? [] : [`subjectAltName=${add}`]),
    "authorityKeyIdentifier=keyid",
  ];
  const subject = subjectArgument({ commonName, organizations });
  return [
    `openssl req -new -key ${name}.key -subj ${shellQuote(subject)} -out ${name}.csr`,
    `openssl req -in ${name}.csr -noout -subject`,
    `printf '%s\\n' ${lines.map(shellQuote).join(" ")} > ${name}.new && cat ${name}.new`,
  ];
}

function subjectArgument({
  commonName,
  organizations,
  unit,
}: Omit<NonNullable<Correction["subject"]>, "from">): string {
  return [
    ...organizations.map((value) => `/O=${escapeRdn(value)}`),
    ...(unit === undefined ? [] : [`/OU=${escapeRdn(unit)}`]),
    `/CN=${escapeRdn(commonName)}`,
  ].join("");
}

function escapeRdn(value: string): string {
  return value.replace(/[\\/+]/g, String.raw`\$&`);
}

/** Returns the commands that create a self-signed CA. They write an openssl configuration, because the default varies by host. */
function authorityCommands(step: IssueStep, commonName: string): StepCommands {
  const name = workFileName(step.slot);
  const lines = [
    "[req]",
    "distinguished_name=dn",
    "x509_extensions=ca",
    "prompt=no",
    "[dn]",
    `CN=${commonName}`,
    "[ca]",
    "keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign",
    "basicConstraints=critical,CA:TRUE",
    "subjectKeyIdentifier=hash",
    `subjectAltName=DNS:${commonName}`,
  ];
  const days = Math.floor(step.validitySeconds / daySeconds);
  return {
    run: [
      ...newKey(step.key.algorithm, name),
      `printf '%s\\n' ${lines.map(shellQuote).join(" ")} > ${name}.cnf`,
      `openssl req -x509 -new -key ${name}.key -config ${name}.cnf -days ${days} -sha256 -out ${name}.crt`,
      `openssl x509 -in ${name}.crt -noout -subject -enddate`,
      `pair ${name}.crt ${name}.key`,
    ],
    undo: [`rm -f ${name}.*`],
  };
}

/**
 * Returns the commands that renew a CA with its existing key. Other nodes copy the certificate from the node that issued it, so
 * that node's step must be done first.
 */
function successorCommands(
  step: IssueStep,
  { certificate, index, sameAs, keepsSerial }: RenewedAuthority,
  plan: Plan,
): StepCommands {
  const name = workFileName(step.slot);
  const old = `certificate_of ${quotedPath(certificate, plan)} ${index} > ${name}.old.crt`;
  const undo = [`rm -f ${name}.*`];
  const key = `key_of ${quotedPath(step.authorityKey, plan)} > ${name}.key`;
  const compared = `openssl x509 -in ${name}.old.crt -noout -subject; openssl x509 -in ${name}.crt -noout -subject -serial -enddate`;
  if (sameAs !== undefined) {
    const sourceFile = `${workFileName(sameAs)}.crt`;
    const [node = "", own = ""] = [sameAs, step.slot].map((slot) => slot.slice(0, slot.indexOf("/")));
    const fetched =
      node === own
        ? `cp ${sourceFile} ${name}.crt`
        : `ssh ${shellQuote(node)} "cat '$W'/${sourceFile}" > ${name}.crt`;
    const isKeyHere = parseAddress(step.authorityKey).node === own;
    return { run: [old, ...(isKeyHere ? [key] : []), fetched, compared], undo };
  }
  const days = Math.floor(step.validitySeconds / daySeconds);
  const serial = keepsSerial === true ? "" : ` -set_serial "0x1$(openssl rand -hex 7)"`;
  return {
    run: [
      old,
      key,
      `pair ${name}.old.crt ${name}.key`,
      `openssl x509 -in ${name}.old.crt -signkey ${name}.key -days ${days}${serial} -sha256 -out ${name}.crt`,
      compared,
    ],
    undo,
  };
}

export function installCommands(step: InstallStep, plan: Plan): StepCommands {
  const name = workFileName(step.slot);
  const [certificate, answer] = [
    quotedPath(step.authorityCertificate, plan),
    quotedPath(step.answer.file, plan),
  ];
  const key =
    step.key.mode === "pending"
      ? `cp ${pendingAt(step.key.file)} ${name}.key && chmod 0600 ${name}.key`
      : oldKey(step.template, name, plan);
  return {
    run: [
      ...takeOld(step.template, name, plan),
      `certificate_of ${answer} ${step.answer.index} > ${name}.crt`,
      `openssl x509 -in ${name}.crt -noout -serial -enddate # serial=${step.serialHex.toUpperCase()}`,
      `openssl x509 -in ${name}.old.crt -noout -subject; openssl x509 -in ${name}.crt -noout -subject`,
      key,
      `pair ${name}.crt ${name}.key`,
      ...step.chain.map(
        ({ file, index }) => `certificate_of ${quotedPath(file, plan)} ${index} >> ${name}.crt`,
      ),
      `openssl verify -CAfile ${certificate} -untrusted ${name}.crt ${name}.crt`,
    ],
    undo: [`rm -f ${name}.*`],
  };
}

/** Returns the path of a pending key's file in the state directory, which the preamble stores in `$S`. */
function pendingAt(file: string): string {
  return `"$S"${shellQuote(parseAddress(file).path)}`;
}

export function forgetCommands({ file }: RemovePendingKeyStep): readonly string[] {
  const record = file.replace(/\.key$/, ".json");
  return [`rm -f ${pendingAt(record)} && rm -f ${pendingAt(file)}`];
}

export function takeCommands(step: ReuseCertificateStep, plan: Plan): StepCommands {
  const name = workFileName(step.slot);
  const { template } = step;
  return {
    run: [
      ...takeOld(template, name, plan),
      `mv ${name}.old.crt ${name}.crt`,
      oldKey(template, name, plan),
      `openssl x509 -in ${name}.crt -noout -serial -enddate # serial=${step.serialHex.toUpperCase()}`,
      `pair ${name}.crt ${name}.key`,
    ],
    undo: [`rm -f ${name}.*`],
  };
}

// Shell commands that extract old certificates and keys, and generate new keys in the same format.

function takeOld(template: Template, name: string, plan: Plan): readonly string[] {
  if (template.form === "kubeconfig") {
    return [
      `user_field ${quotedPath(template.file, plan)} ${shellQuote(template.user)} client-certificate-data > ${name}.old.crt`,
    ];
  }
  return [`certificate_of ${quotedPath(template.certificate, plan)} ${template.index} > ${name}.old.crt`];
}

function keyCommands(
  { key, recreates }: IssueStep,
  template: Template,
  { name, plan }: { readonly name: string; readonly plan: Plan },
): readonly string[] {
  if (key.mode === "keep") return [oldKey(template, name, plan)];
  // A recreated certificate does not take its key format from the old key, except in a kubeconfig.
  const keepsKeyFormat = !recreates || template.form === "kubeconfig";
  return [...newKey(key.algorithm, name), ...(keepsKeyFormat ? likeOldKey(template, name, plan) : [])];
}

export function newKey(algorithm: string, name: string): readonly string[] {
  const [family = "", size = ""] = algorithm.split("-");
  // OpenSSL 3 writes PKCS#8 unless -traditional is given. Older versions do not have that option.
  if (family === "RSA") {
    const bits = shellQuote(size);
    return [
      `openssl genrsa -traditional -out ${name}.key ${bits} 2>/dev/null || openssl genrsa -out ${name}.key ${bits}`,
    ];
  }
  const curves: Readonly<Record<string, string>> = {
    P256: "prime256v1",
    P384: "secp384r1",
    P521: "secp521r1",
  };
  const curve = curves[size];
  if (curve === undefined) return [`stop ${shellQuote(`no manual command for key algorithm ${algorithm}`)}`];
  return [`openssl ecparam -name ${curve} -genkey -noout -out ${name}.key`];
}

/** Returns the commands that convert the new key to the PEM type of the old one: PKCS#1, SEC 1 or PKCS#8. */
function likeOldKey(template: Template, name: string, plan: Plan): readonly string[] {
  if (template.form === "pem")
    return [`key_like ${quotedPath(template.key ?? template.certificate, plan)} ${name}.key`];
  return [
    `user_field ${quotedPath(template.file, plan)} ${shellQuote(template.user)} client-key-data > ${name}.old.key`,
    `key_like ${name}.old.key ${name}.key; rm -f ${name}.old.key`,
  ];
}

export function oldKey(template: Template, name: string, plan: Plan): string {
  if (template.form === "kubeconfig") {
    return `user_field ${quotedPath(template.file, plan)} ${shellQuote(template.user)} client-key-data > ${name}.key`;
  }
  return `key_of ${quotedPath(template.key ?? template.certificate, plan)} > ${name}.key`;
}
