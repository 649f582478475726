// Substitutes disposable material in a collected file: certificates are reissued, and private keys, of which only the public key
// was collected, are generated. Identical files stay identical.
import { createPublicKey } from "node:crypto";
import { parseCollectedKey } from "../../core/checks/collected/collected-key.ts";
import { encodePrivateKey, type PrivateKey } from "../../core/pki/keys.ts";
import { encodePem, parsePem, replacePemBlocks, type PemBlock } from "../../core/pki/pem.ts";
import type { Reissuer } from "./clone-certificate.ts";
import { mapEmbeddedPem, extractSpki } from "./embedded-pem.ts";
import type { ThrowAwayKeys } from "./throw-away-keys.ts";

export interface Materials {
  readonly reissuer: Reissuer;
  readonly keys: ThrowAwayKeys;
  /**
   * The replacement for a private key whose public key is unknown, because it was not collected and has no certificate next to
   * it.
   */
  readonly stranger: PrivateKey;
}

/** The value is irrelevant. A key that is encrypted on the node only has to be unreadable here too. */
const passphrase = "rehearsal";

/**
 * Returns the content of a file that `collect` recorded, with its keys and certificates replaced by ones generated for the lab.
 * `siblingSpki` is the public key of the certificate that is stored next to the file. It selects the replacement for a private
 * key whose public key `collect` did not record.
 */
export function substitute(
  bytes: Uint8Array,
  materials: Materials,
  siblingSpki: Uint8Array | null = null,
): Uint8Array {
  // The certificate precedes its key in a kubeconfig, and usually in a PEM file too.
  let nearest = siblingSpki;
  return mapEmbeddedPem(bytes, (piece) => {
    const { blocks } = parsePem(piece);
    nearest = blocks.map(extractSpki).find((spki) => spki !== null) ?? nearest;
    const pairs = blocks.flatMap((block): readonly (readonly [PemBlock, Uint8Array])[] => {
      const next = successor(block, materials, nearest);
      return next === null ? [] : [[block, next]];
    });
    return replacePemBlocks(piece, new Map(pairs));
  });
}

/** Returns the substitute PEM for a block, or null to keep it. */
function successor(block: PemBlock, materials: Materials, nearest: Uint8Array | null): Uint8Array | null {
  const { reissuer, keys } = materials;
  switch (block.label) {
    case "CERTIFICATE": {
      const der = extractSpki(block) === null ? null : reissuer.reissue(block.der);
      return der && encodePem("CERTIFICATE", der);
    }
    case "PUBLIC KEY":
    case "RSA PUBLIC KEY": {
      const spki = extractSpki(block);
      const key = spki && keys.of(spki);
      return key && publicPem(key, block.label);
    }
    default: {
      const own = (nearest && keys.of(nearest)) ?? materials.stranger;
      return block.label.startsWith("PERENNIAL ") ? keyPem(block, keys, own) : null;
    }
  }
}

function publicPem(key: PrivateKey, label: "PUBLIC KEY" | "RSA PUBLIC KEY"): Uint8Array {
  if (label === "PUBLIC KEY") return encodePem(label, key.spkiDer);
  const der = createPublicKey(key.keyObject).export({ type: "pkcs1", format: "der" });
  return encodePem(label, new Uint8Array(der));
}

/** Returns a substitute key with the same defect, if any, as the node's key. */
function keyPem(block: PemBlock, keys: ThrowAwayKeys, own: PrivateKey): Uint8Array | null {
  const collected = parseCollectedKey(encodePem(block.label, block.der));
  if (collected === null) return null;
  const whole = (key: PrivateKey): Buffer => Buffer.from(encodePrivateKey(key.keyObject, key.format));
  switch (collected.state) {
    case "public-half": {
      const key = keys.of(collected.spkiDer);
      return key && whole(key);
    }
    case "unread":
      return whole(own);
    case "truncated":
      return whole(own).subarray(0, 200);
    case "broken":
      return encodePem("PRIVATE KEY", Buffer.from("broken"));
    case "encrypted":
      return encrypted(own, collected.format);
  }
}

function encrypted({ keyObject }: PrivateKey, format: "PKCS#8" | "PEM with DEK-Info"): Uint8Array {
  const cipher = "aes-256-cbc";
  const old = keyObject.asymmetricKeyType === "rsa" ? "pkcs1" : "sec1";
  const type = format === "PKCS#8" || keyObject.asymmetricKeyType === "ed25519" ? "pkcs8" : old;
  const text = keyObject.export({ type, format: "pem", cipher, passphrase });
  return new Uint8Array(Buffer.from(text));
}
