# shellcheck shell=bash
# The checks that `prove` adds for kubeasz's layout.

prove_systemd() {
  check "every certificate below /etc and ~/.kube verifies in 30 days" each "$NODES" all_certificates_are_valid
  check "no file has become more accessible, and no worker has the CA's key" each "$NODES" access_is_unchanged
  check "the kubelets and kube-proxy are newer than their kubeconfigs" each "$NODES" started_after_files kubelet:kubelet.conf kube-proxy:proxy.conf
  check "etcd accepts Calico's files of every node" each "$NODES" calico_files_work
  check "Calico's Secret has the stored CA, and a pair that etcd accepts and that verifies in 30 days" calico_secret_works
  check "Calico's pods are Ready, and have started since their Secret changed" retry 30 calico_pods_are_current
}

# Searches by content, so that it also finds the files that no list has.
all_certificates_are_valid() {
  local file ca encoded='LS0tLS1CRUdJTiBDRVJU[A-Za-z0-9+/=]*' value
  ca=$(stored m1 ca.crt)
  while read -r file; do
    for value in $(grep -o "$encoded" "$file" || base64 -w0 "$file"); do
      base64 -d <<<"$value" | verifies_in_30_days "$ca" || fail "$file does not" || return 1
    done
  done < <(grep -rlI -e 'BEGIN CERTIFICATE' -e "$encoded" "$WORK/$1"/{etc,root/.kube})
}

access_is_unchanged() {
  local mode file
  while read -r mode file; do
    [ $((0$(stat -c %a "$WORK/$1/$KUBE/$file") & ~0$mode)) = 0 ] || fail "$1: $file had mode $mode" || return 1
  done < <(find "$WORK/base/$1/$KUBE" -type f -printf '%m %P\n')
  is_control_plane "$1" || ! grep -rlF "$(tail -4 "$(stored m1 ca.key)" | head -1)" "$WORK/$1"/{etc,root}
}

# etcd_accepts CA_FILE CERTIFICATE_FILE KEY_FILE
etcd_accepts() { net timeout 20 "$WORK/local/bin/etcdctl" --endpoints "$(etcd_endpoints)" --cacert "$1" --cert "$2" --key "$3" endpoint health; }

# Calico's CNI plugin reads these files for every pod.
calico_files_work() { etcd_accepts "$WORK/$1/$CALICO_SSL"/{ca,calico,calico-key}.pem; }

calico_secret() { kube -n kube-system get secret calico-etcd-secrets -o jsonpath="{$1}"; }

calico_secret_works() {
  local field copy=$WORK/calico-etcd
  for field in ca cert key; do calico_secret ".data.etcd-$field" | base64 -d >"$copy-$field"; done
  contains_ca ca "the Secret" <"$copy-ca" && verifies_in_30_days "$copy"-{ca,cert} && etcd_accepts "$copy"-{ca,cert,key}
}

calico_pods_are_current() {
  local changed
  changed=$(calico_secret '.metadata.managedFields[*].time' | xargs -n1 | sort | tail -1 | grep .) || return 1
  [ "$(kube get pods "${CALICO_PODS[@]}" -o name | wc -l)" = $(($(wc -w <<<"$NODES") + 1)) ] || fail "a pod is missing" || return 1
  pods_have_started_since "$(date -d "$changed" +%s)" "${CALICO_PODS[@]}"
}
