// Supplies 2048-bit RSA keys for tests from a stock of primes. Each key uses a different pair and takes a millisecond, whereas
// new primes take a tenth of a second of CPU time. The code under test still calls node:crypto.
"use strict";
const crypto = require("node:crypto");
const { existsSync, mkdirSync, readFileSync } = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const path = require("node:path");
const { promisify } = require("node:util");

const primeBytes = 128;
const blockSize = 16;
const exponent = 65537n;
/** The property that holds the original `generateKeyPair` while it is replaced. */
const real = Symbol.for("perennial.generateKeyPair");

/**
 * Makes node:crypto take RSA keys from the stock. A process claims a block of pairs by creating a directory in `claims`, so no
 * two use the same pair. If `claims` is not visible, as in a lab's namespace, keys are generated normally.
 */
function useStock(claims) {
  if (crypto[real] !== undefined) return;
  crypto[real] = crypto.generateKeyPair;
  const next = pairsOf(path.join(__dirname, "primes.bin"), claims);
  const generate = (type, options, done) => {
    const isInStock = type === "rsa" && options.modulusLength === 2048 && existsSync(claims);
    if (!isInStock) return crypto[real](type, options, done);
    const privateKey = keyOf(next());
    setImmediate(() => done(null, crypto.createPublicKey(privateKey), privateKey));
  };
  // `promisify` returns both keys as an object only for the original generateKeyPair.
  generate[promisify.custom] = (type, options) =>
    new Promise((resolve, reject) => {
      generate(type, options, (error, publicKey, privateKey) =>
        error ? reject(error) : resolve({ publicKey, privateKey }),
      );
    });
  replace(generate);
}

/** Restores real key generation, for tests of it, until {@link useStock} is called again. */
function useNewKeys() {
  if (crypto[real] === undefined) return;
  replace(crypto[real]);
  delete crypto[real];
}

function replace(generate) {
  crypto.generateKeyPair = generate;
  syncBuiltinESMExports();
}

function pairsOf(file, claims) {
  let primes = [];
  let left = [];
  return () => {
    if (primes.length === 0) primes = primesIn(readFileSync(file));
    const pairs = (primes.length * (primes.length - 1)) / 2;
    if (left.length === 0) left = claimed(Math.floor(pairs / blockSize), claims);
    return pairAt(left.pop(), primes);
  };
}

function primesIn(bytes) {
  return Array.from({ length: bytes.length / primeBytes }, (_, index) =>
    BigInt(`0x${bytes.toString("hex", index * primeBytes, (index + 1) * primeBytes)}`),
  );
}

/** Claims an unused block, and returns the indexes of its pairs. */
function claimed(blocks, claims) {
  for (let tries = 0; tries < 1000; tries += 1) {
    const block = crypto.randomInt(blocks);
    try {
      mkdirSync(path.join(claims, String(block)));
      return Array.from({ length: blockSize }, (_, index) => block * blockSize + index);
    } catch (error) {
      if (error.code !== "EEXIST") throw error;
    }
  }
  throw new Error("all keys of the stock are taken: it needs more primes");
}

/** Returns the pair of primes at an index, in the order (0, 1), (0, 2), ..., (1, 2), (1, 3), ... */
function pairAt(place, primes) {
  let rest = place;
  let first = 0;
  while (rest >= primes.length - 1 - first) {
    rest -= primes.length - 1 - first;
    first += 1;
  }
  return [primes[first], primes[first + 1 + rest]];
}

/** Builds a private key from two primes (RFC 8017, section 3.2). */
function keyOf([p, q]) {
  const d = inverse(exponent, (p - 1n) * (q - 1n));
  const numbers = { n: p * q, e: exponent, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) };
  const members = Object.entries(numbers).map(([name, value]) => [name, toText(value)]);
  return crypto.createPrivateKey({ key: { kty: "RSA", ...Object.fromEntries(members) }, format: "jwk" });
}

function inverse(value, modulus) {
  let [a, b, x, y] = [value, modulus, 1n, 0n];
  while (b !== 0n) {
    const quotient = a / b;
    [a, b, x, y] = [b, a - quotient * b, y, x - quotient * y];
  }
  return ((x % modulus) + modulus) % modulus;
}

function toText(value) {
  const hex = value.toString(16);
  return Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex").toString("base64url");
}

module.exports = { useNewKeys, useStock };
