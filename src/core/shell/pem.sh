# shellcheck shell=sh
# Reads and replaces PEM blocks, extracts certificate extensions, and checks that a key matches a certificate. Needs `stop`.
# `extensions CERT [SAN]` writes the old certificate's extensions as an openssl extension file.
# `put_certificate FILE N NEW` and `put_key FILE NEW` print FILE with one PEM block replaced.

extensions() { openssl x509 -in "$1" -noout -text | extension_lines "${2:-}"; }
extension_lines() {
  awk -v add="$1" '
    function out(name) { critical = /critical/ ? "critical," : ""; getline
      gsub(/^ +| +$/, ""); gsub(/, /, ","); gsub(/IP Address:/, "IP:")
      if (name == "subjectAltName" && add != "") { $0 = $0 "," add; add = "" }
      print name "=" critical $0 }
    /X509v3 Basic Constraints:/ { out("basicConstraints") }
    /X509v3 Key Usage:/ { out("keyUsage") }
    /X509v3 Extended Key Usage:/ { out("extendedKeyUsage") }
    /X509v3 Subject Alternative Name:/ { out("subjectAltName") }
    END { if (add != "") print "subjectAltName=" add; print "authorityKeyIdentifier=keyid" }'
}
put_certificate() {
  awk -v n="$2" -v new="$3" 'BEGIN { i = -1 }
    /-----BEGIN CERTIFICATE-----/ { i++; if (i == n) { while ((getline line < new) > 0) print line; skip = 1 } }
    !skip { print } /-----END CERTIFICATE-----/ { skip = 0 }' "$1"
}
put_key() {
  grep -q -e '-----END [A-Z ]*PRIVATE KEY-----' "$1" || { cat "$2"; return; }
  awk -v new="$2" '/-----BEGIN [A-Z ]*PRIVATE KEY-----/ && !done { while ((getline line < new) > 0) print line; skip = 1; done = 1 }
    !skip { print } /-----END [A-Z ]*PRIVATE KEY-----/ { skip = 0 }' "$1"
}
key_of() { awk '/-----BEGIN [A-Z ]*PRIVATE KEY-----/ { p = 1 } p { print } /-----END [A-Z ]*PRIVATE KEY-----/ { exit }' "$1"; }
key_like() { grep -q "BEGIN PRIVATE KEY" "$1" || return 0; openssl pkcs8 -topk8 -nocrypt -in "$2" -out "$2.p8" && mv -f "$2.p8" "$2"; }
certificate_of() { awk -v n="$2" 'BEGIN { i = -1 } /-----BEGIN CERTIFICATE-----/ { i++ } i == n { print } i == n && /-----END CERTIFICATE-----/ { exit }' "$1"; }
pair() { [ "$(openssl x509 -in "$1" -noout -pubkey)" = "$(openssl pkey -in "$2" -pubout)" ] && echo "pair ok" || stop "$1 and $2 do not match"; }
