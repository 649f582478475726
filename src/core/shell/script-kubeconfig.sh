# shellcheck shell=sh
# Reads and replaces one user's data in a kubeconfig without kubectl. Only the layout of kubeadm and kubectl is accepted.

# Prints the line numbers and values of a user's certificate and key data. Requires one block-style list of users, with each field
# once and correctly indented.
kube_lines() {
  KUBE_USER=$2 awk '
    function trimmed(s) { sub(/^[ \t]+/, "", s); sub(/[ \t\r]+$/, "", s); return s }
    function bare(s) {
      s = trimmed(s)
      if (s ~ /^".*"$/ || s ~ /^\047.*\047$/) s = substr(s, 2, length(s) - 2)
      return s
    }
    function field(name) { return index(text, name ":") == 1 ? 1 : 0 }
    /^(---|\.\.\.|%|\t)/ && NR > 1 { odd = 1 }
    /^users:[ \t\r]*$/ { lists++; inside = 1; column = -1; next }
    /^users:/ { odd = 1 }
    /^[^ #\r-]/ { inside = 0 }
    !inside || /^[ ]*#/ || /^[ \r]*$/ { next }
    {
      text = $0; sub(/^ +/, "", text); indent = length($0) - length(text)
      if (text ~ /^- /) {
        if (column < 0) column = indent
        if (indent == column) {
          item++; users_column = -1
          sub(/^- +/, "", text); indent = length($0) - length(text); top = indent
        }
      }
      if (indent == top && field("name")) { names[item]++; name[item] = bare(substr(text, 6)) }
      if (indent == top) in_user = field("user")
      if (in_user && indent > top) {
        if (users_column < 0) users_column = indent
        if (field("client-certificate-data")) { if (indent != users_column) odd = 1; certs[item]++; cert[item] = NR; data[NR] = bare(substr(text, 25)) }
        if (field("client-key-data")) { if (indent != users_column) odd = 1; keys[item]++; key[item] = NR; data[NR] = bare(substr(text, 17)) }
        if (field("client-certificate") || field("client-key")) odd = 1
      }
    }
    END {
      if (odd || lists != 1) exit 1
      for (i = 1; i <= item; i++) {
        if (name[i] != ENVIRON["KUBE_USER"]) continue
        if (found++ || names[i] != 1 || certs[i] != 1 || keys[i] != 1) exit 1
        if (data[cert[i]] !~ /^[A-Za-z0-9+\/]+=*$/ || data[key[i]] !~ /^[A-Za-z0-9+\/]+=*$/) exit 1
        line = cert[i] " " key[i] " " data[cert[i]] " " data[key[i]]
      }
      if (found != 1) exit 1
      print line
    }' "$1"
}

kube_plain() { kube_lines "$1" "$2" >/dev/null || stop "$t_kubeconfig $1"; }

# kube_get FILE USER cert|key
kube_get() {
  lines=$(kube_lines "$1" "$2") || { stop "$t_kubeconfig $1"; return 1; }
  case $3 in key) lines=${lines##* } ;; *) lines=${lines% *} lines=${lines##* } ;; esac
  printf '%s\n' "$lines" | base64 -d
}

# kube_put FILE USER CERT KEY: prints FILE with the user's data replaced. Quotes, comments and all other lines are preserved.
kube_put() {
  lines=$(kube_lines "$1" "$2") || { stop "$t_kubeconfig $1"; return 1; }
  KUBE_LINES=$lines KUBE_CERT=$(base64 <"$3") KUBE_KEY=$(base64 <"$4") awk '
    function joined(text) { gsub(/\n/, "", text); return text }
    BEGIN { split(ENVIRON["KUBE_LINES"], line, " "); cert = line[1] + 0; key = line[2] + 0 }
    NR == cert || NR == key {
      match($0, /[A-Za-z0-9+\/]+=*["\047]?[ \t\r]*$/)
      tail = substr($0, RSTART); sub(/^[A-Za-z0-9+\/]+=*/, "", tail)
      print substr($0, 1, RSTART - 1) joined(ENVIRON[NR == cert ? "KUBE_CERT" : "KUBE_KEY"]) tail
      next
    }
    { print }' "$1"
}
