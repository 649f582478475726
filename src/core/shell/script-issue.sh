# shellcheck shell=sh
# Issues certificates using openssl only to sign. Each is assembled byte for byte from the old one, so that every openssl since
# 1.0.2 gives the same result: `x509 -x509toreq` keeps the old public key before 3.0, and `x509 -req` makes its own additions
# since.

# Processes DER. Bytes are hex digits, or octal escapes where printf has to write them.
#   der subjects: checks that the certificates in the files $OLD and $NEW have the same subject.
#   der tbs: prints the hash name, the algorithm and the TBSCertificate (RFC 5280 section 4.1). It is based on the file $OLD,
#     issued by the file $CA, for the PEM key in $PUBLIC. If key identifiers are needed and are not in $KEY_ID and $CA_KEY_ID,
#     it prints only the key bits to compute them from.
#   der whole TBS ALGORITHM: reads the signature as hex digits, and prints the certificate.
der() {
  awk -v task="$1" -v one="${2:-}" -v two="${3:-}" '
    function nibble(c) { return index("0123456789abcdef", c) - 1 }
    # Decodes a PEM block to hex digits.
    function decoded(text, i, n, four, out) {
      sub(/^.*-----BEGIN [A-Z ]*-----/, "", text); sub(/-----END .*$/, "", text); gsub(/[^A-Za-z0-9+\/=]/, "", text)
      for (i = 1; i <= length(text); i += 4) {
        four = 0
        for (n = 0; n < 4; n++) four = four * 64 + (substr(text, i + n, 1) == "=" ? 0 : index(alphabet, substr(text, i + n, 1)) - 1)
        out = out sprintf("%06x", four)
      }
      n = gsub(/=/, "", text)
      return substr(out, 1, length(out) - 2 * n)
    }
    function certificate(file, line, text) {
      while ((getline line < file) > 0) text = text line
      return decoded(text)
    }
    function octal(digits, i, out) {
      for (i = 1; i < length(digits); i += 2) out = out sprintf("\\%03o", nibble(substr(digits, i, 1)) * 16 + nibble(substr(digits, i + 1, 1)))
      return out
    }
    function octet(p) { return nibble(substr(h, p, 1)) * 16 + nibble(substr(h, p + 1, 1)) }
    # Parses the value at digit p. Sets T to its tag, and B and E to the start and end of its content.
    function head(p, n, size) {
      T = substr(h, p, 2); n = octet(p + 2); B = p + 4; size = n
      if (n > 127) { size = 0; for (n -= 128; n > 0; n--) { size = size * 256 + octet(B); B += 2 } }
      E = B + 2 * size
      return E
    }
    function tlv(tag, content, n) {
      n = length(content) / 2
      if (n < 128) return tag sprintf("%02x", n) content
      if (n < 256) return tag "81" sprintf("%02x", n) content
      return tag "82" sprintf("%04x", n) content
    }
    function take(p) { head(p); next_at = E; return substr(h, p, E - p) }
    function parse(cert) {
      h = cert; head(1); head(B); end = E
      version = ""; next_at = B
      head(B); if (T == "a0") version = take(next_at)
      serial = take(next_at); algorithm = take(next_at); issuer = take(next_at); take(next_at)
      subject = take(next_at); spki = take(next_at)
      extensions = ""
      while (next_at < end) { head(next_at); if (T == "a3") extensions = substr(h, B, E - B); next_at = E }
    }
    function bits(key) { h = key; head(1); head(B); head(E); return substr(h, B + 2, E - B - 2) }
    # Splits the list of extensions into the arrays whole, oid, critical and value.
    function split_extensions(list, at, last, stop_at) {
      count = 0
      if (list == "") return
      h = list; head(1); at = B; last = E
      while (at < last) {
        head(at); stop_at = E; count++
        whole[count] = substr(h, at, E - at)
        oid[count] = take(B); critical[count] = ""
        head(next_at); if (T == "01") { critical[count] = take(next_at); head(next_at) }
        value[count] = substr(h, B, E - B)
        at = stop_at
      }
    }
    function has(list, wanted, at, last) {
      h = list; head(1); at = B; last = E
      while (at < last) { if (take(at) == wanted) return 1; at = next_at }
      return 0
    }
    function content(list) { h = list; head(1); return substr(h, B, E - B) }
    function with_names(list, names, n, i, name) {
      n = split(names, name, " ")
      for (i = 1; i <= n; i++) if (!has(list, name[i])) list = tlv("30", content(list) name[i])
      return list
    }
    # Builds the authority key identifier with the same fields as the old one, for the current CA.
    function key_id(list, at, last, out) {
      out = ""; h = list; head(1); at = B; last = E
      while (at < last) {
        h = list; head(at); tag = T; at = E
        if (tag == "80") out = out tlv("80", ca_key_id)
        if (tag == "a1") out = out tlv("a1", tlv("a4", ca_issuer))
        if (tag == "82") out = out tlv("82", content(ca_serial))
      }
      return tlv("30", out)
    }
    function time(seconds, days, rest, z, era, doe, yoe, y, doy, mp, d, m, text, i, out) {
      days = int(seconds / 86400); rest = seconds - days * 86400
      z = days + 719468; era = int(z / 146097); doe = z - era * 146097
      yoe = int((doe - int(doe / 1460) + int(doe / 36524) - int(doe / 146096)) / 365)
      y = yoe + era * 400; doy = doe - (365 * yoe + int(yoe / 4) - int(yoe / 100))
      mp = int((5 * doy + 2) / 153); d = doy - int((153 * mp + 2) / 5) + 1
      m = mp < 10 ? mp + 3 : mp - 9; if (m <= 2) y++
      text = sprintf("%04d%02d%02d%02d%02d%02d", y, m, d, int(rest / 3600), int(rest / 60) % 60, rest % 60)
      # RFC 5280 section 4.1.2.5: years through 2049 have two digits.
      if (y < 2050) text = substr(text, 3)
      for (i = 1; i <= length(text); i++) out = out "3" substr(text, i, 1)
      return tlv(y < 2050 ? "17" : "18", out "5a")
    }
    # Chooses the signature algorithm as Perennial does: the hash matches the size of a curve, and RSA keeps SHA-384 or SHA-512.
    function choose(key) {
      if (index(key, "06092a864886f70d010101")) {
        hash = "sha256"; rsa = "0b"
        if (index(algorithm, "06092a864886f70d01010c")) { hash = "sha384"; rsa = "0c" }
        if (index(algorithm, "06092a864886f70d01010d")) { hash = "sha512"; rsa = "0d" }
        return "300d06092a864886f70d0101" rsa "0500"
      }
      if (!index(key, "06072a8648ce3d0201")) exit 1
      if (index(key, "06082a8648ce3d030107")) { hash = "sha256"; return "300a06082a8648ce3d040302" }
      if (index(key, "06052b81040022")) { hash = "sha384"; return "300a06082a8648ce3d040303" }
      if (index(key, "06052b81040023")) { hash = "sha512"; return "300a06082a8648ce3d040304" }
      exit 1
    }
    BEGIN {
      alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
      if (task == "subjects") { parse(certificate(ENVIRON["OLD"])); one = subject; parse(certificate(ENVIRON["NEW"])); exit one != subject }
      if (task == "whole") {
        while ((getline line) > 0) { gsub(/[^0-9a-f]/, "", line); signature = signature line }
        print octal(tlv("30", one two tlv("03", "00" signature)))
        exit
      }
      public = decoded(ENVIRON["PUBLIC"])
      parse(certificate(ENVIRON["CA"])); ca_spki = spki; ca_subject = subject; ca_issuer = issuer; ca_serial = serial
      ca_key_id = ENVIRON["CA_KEY_ID"]
      split_extensions(extensions)
      for (i = 1; i <= count; i++) if (oid[i] == "0603551d0e") ca_key_id = content(value[i])
      parse(certificate(ENVIRON["OLD"]))
      # A self-signed certificate is its own issuer.
      if (ENVIRON["SELF"] != "") { ca_spki = public; ca_subject = ca_issuer = subject; ca_serial = tlv("02", ENVIRON["SERIAL"]); ca_key_id = ENVIRON["KEY_ID"] }
      signed_by = choose(ca_spki)
      split_extensions(extensions); list = ""; names = ENVIRON["ADD"]
      for (i = 1; i <= count; i++) needed = needed " " oid[i]
      if (ENVIRON["KEY_ID"] == "" && (index(needed, "0603551d0e") || (ca_key_id == "" && index(needed, "0603551d23")))) {
        print "identify"; print octal(bits(public)); print octal(bits(ca_spki))
        exit
      }
      for (i = 1; i <= count; i++) {
        if (seen[oid[i]]++) exit 1
        new = value[i]
        if (oid[i] == "0603551d0e") new = tlv("04", ENVIRON["KEY_ID"])
        if (oid[i] == "0603551d23") new = key_id(value[i])
        if (oid[i] == "0603551d11") { new = with_names(value[i], names); names = "" }
        list = list (new == value[i] ? whole[i] : tlv("30", oid[i] critical[i] tlv("04", new)))
      }
      # Critical when the subject is empty (RFC 5280 section 4.2.1.6).
      if (names != "") {
        if (version == "") exit 1
        gsub(/ /, "", names)
        list = list tlv("30", "0603551d11" (subject == "3000" ? "0101ff" : "") tlv("04", tlv("30", names)))
      }
      print hash; print signed_by
      tbs = tlv("30", version tlv("02", ENVIRON["SERIAL"]) signed_by ca_subject tlv("30", time(ENVIRON["FROM"]) time(ENVIRON["UNTIL"])) \
        subject public (list == "" ? "" : tlv("a3", tlv("30", list))))
      print tbs; print octal(tbs)
    }'
}

key_id_of() { digest=$(printf "$1" | openssl dgst -sha1) && printf '%s\n' "${digest##*[= ]}"; }

# Finds the planned CA certificate in the bundle by its fingerprint, writes it to $t.ca, and checks that it matches the CA key.
pick_authority() {
  public=$(openssl pkey -in "$ROOT$ca_key" -pubout) && [ -n "$public" ] || return 1
  n=0
  while certificate_of "$ROOT$ca" "$n" >"$t.ca" && [ -s "$t.ca" ]; do
    seen=$(openssl x509 -in "$t.ca" -noout -fingerprint -sha256 -pubkey 2>/dev/null)
    case $seen in *"=$ca_print"*) belongs "$seen" "$t.ca" "$ROOT$ca_key"; return ;; esac
    n=$((n + 1))
  done
  stop "$t_authority $ROOT$ca"
}

# belongs TEXT CERT KEY: checks that TEXT, the output of openssl for the certificate, contains the public key in $public.
belongs() { case $1 in *"$public"*) ;; *) stop "$2 and $3 do not match" ;; esac; }

# make_certificate: creates $t.crt from $t.old, $t.ca, the CA key and $t.key. Sets public to the public key of $t.key.
make_certificate() {
  now=$(date +%s)
  until=$((now + seconds))
  [ "$until" -le "$cap" ] || until=$cap
  [ "$until" -gt "$now" ] || { stop "$t_authority_ends"; return 1; }
  random=$(openssl rand -hex 8) || return 1
  public=$(openssl pkey -in "$t.key" -pubout) && [ -n "$public" ] || return 1
  signer=$ROOT$ca_key
  if [ -n "$self" ]; then signer=$t.key && cp "$t.old" "$t.ca" || return 1; fi
  parts=$(
    export SELF="$self" CA="$t.ca" OLD="$t.old" PUBLIC="$public" ADD="$add" SERIAL="4${random#?}" FROM="$((now - 300))" UNTIL="$until" KEY_ID='' CA_KEY_ID=''
    made=$(der tbs) || exit 1
    case $made in identify*)
      made=${made#*"$newline"}
      KEY_ID=$(key_id_of "${made%"$newline"*}") CA_KEY_ID=$(key_id_of "${made#*"$newline"}")
      made=$(der tbs) || exit 1 ;;
    esac
    printf '%s\n' "$made"
  ) || { stop "$t_not_issued $name"; return 1; }
  hash=${parts%%"$newline"*} parts=${parts#*"$newline"}
  signed_by=${parts%%"$newline"*} parts=${parts#*"$newline"}
  printf "${parts#*"$newline"}" >"$t.tbs"
  openssl dgst "-$hash" -sign "$signer" -out "$t.sig" "$t.tbs" || return 1
  printf "$(od -An -v -tx1 <"$t.sig" | der whole "${parts%%"$newline"*}" "$signed_by")" | openssl x509 -inform DER -out "$t.crt"
}

# Splits extension lines: sets names to the subject alternative names, and others to the remaining lines.
split_names() {
  names='' others=$1
  case $1 in *subjectAltName=*)
    names=${1#*subjectAltName=} others=${1%%subjectAltName=*}
    others=$others${names#*"$newline"} names=${names%%"$newline"*}
    names=${names#critical,} ;;
  esac
}

# has_names LIST LIST: checks that every name of the first list is in the second.
has_names() {
  rest=${1:+$1,}
  while [ -n "$rest" ]; do
    case ",$2," in *",${rest%%,*},"*) ;; *) return 1 ;; esac
    rest=${rest#*,}
  done
}

# Verifies the new certificate with openssl: chain, expiry, key, subject, extensions, and the old and added names.
verify_certificate() {
  [ -z "$self" ] || cp "$t.crt" "$t.ca" || return 1
  case $(openssl verify -partial_chain -CAfile "$t.ca" "$t.crt" 2>&1) in *": OK"*) ;; *) stop "$t_chain $name"; return 1 ;; esac
  text=$(openssl x509 -in "$t.crt" -noout -text -pubkey -enddate -checkend 0) || { stop "$t_authority_ends"; return 1; }
  belongs "$text" "$t.crt" "$t.key" || return 1
  OLD="$t.old" NEW="$t.crt" der subjects || { stop "$t_subject $name"; return 1; }
  split_names "$(extensions "$t.old")"
  old_names=$names${names:+${add_text:+,}}$add_text old_others=$others
  split_names "$(printf '%s\n' "$text" | extension_lines '')"
  [ "$others" = "$old_others" ] || { stop "$t_extensions $name"; return 1; }
  has_names "$names" "$old_names" && has_names "$old_names" "$names" || { stop "$t_names $name"; return 1; }
  end=${text##*notAfter=}
  end=${end%%"$newline"*}
}

issue() {
  slot "$1"
  t=$W/slot-$1
  [ -e "$t.ok" ] && return 0
  drop "$t".*
  [ -n "$self" ] || pick_authority || return 1
  case $form in
  pem) certificate_of "$ROOT$file" "$index" >"$t.old" ;;
  *) kube_get "$ROOT$file" "$user" cert >"$t.old" ;;
  esac || return 1
  if [ "$key_mode" = keep ]; then
    old_key >"$t.key" || return 1
  else
    new_key 2>/dev/null || return 1
    like=$(old_key) || return 1
    case $like in *'BEGIN PRIVATE KEY'*)
      openssl pkcs8 -topk8 -nocrypt -in "$t.key" -out "$t.p8.key" && mv -f "$t.p8.key" "$t.key" || return 1 ;;
    esac
  fi
  make_certificate && verify_certificate || return 1
  rm -f "$t.tbs" "$t.sig"
  : >"$t.ok"
  tell "$t_issued" "$name" "$end"
}

# Reads a certificate that is not renewed, so that its stale copies can be updated.
take() {
  slot "$1"
  t=$W/slot-$1
  case $form in
  pem) certificate_of "$ROOT$file" "$index" >"$t.crt" ;;
  *) kube_get "$ROOT$file" "$user" cert >"$t.crt" ;;
  esac && old_key >"$t.key" && pair "$t.crt" "$t.key" >/dev/null
}

old_key() {
  case $form in
  pem) [ -z "$key_file" ] || [ ! -f "$ROOT$key_file" ] || key_of "$ROOT$key_file" ;;
  *) kube_get "$ROOT$file" "$user" key ;;
  esac
}
