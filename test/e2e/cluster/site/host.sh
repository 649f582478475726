# shellcheck shell=bash
# The values of HA_HOST.

# Nothing resolves this name, so every request that uses the proxy fails.
PROXY_SETTINGS="https_proxy=http://proxy.corp.example:3128 HTTPS_PROXY=http://proxy.corp.example:3128 no_proxy=localhost,127.0.0.1"

# data_directory PROGRAM
data_directory() { if [ "$HOST_KIND" = paths ]; then echo "/data/$1"; else echo "/var/lib/$1"; fi; }

# Prints the flags that a kubelet needs at this site, one per line.
site_kubelet_flags() {
  [ "$NETWORK" = ipv4 ] || echo "--node-ip=$(node_addresses "$1")"
  [ "$HOST_KIND" != paths ] || echo "--root-dir=$(data_directory kubelet)"
}

node_addresses() { for_families "$(host_address "$1" 4)" "$(host_address "$1" 6)"; }

customize_host() {
  [ -z "$(server_environment)" ] || printf '[Manager]\nDefaultEnvironment=%s\n' "$(server_environment)" >"$1/etc/systemd/system.conf"
  case $HOST_KIND in
    proxy) echo "SetEnv $PROXY_SETTINGS" >>"$1/etc/ssh/sshd_config" ;;
    chinese) install_chinese "$1" ;;
    paths) mkdir "$1/data" ;;
  esac
}

install_chinese() {
  local files
  files=$(cached chinese build_chinese_locale)
  cp -a "$files"/{lib,share} "$WORK/usr/$1/"
  ln -s /usr/share/zoneinfo/Asia/Shanghai "$1/etc/localtime"
  echo LANG=zh_CN.UTF-8 >"$1/etc/locale.conf"
  echo SetEnv LANG=zh_CN.UTF-8 >>"$1/etc/ssh/sshd_config"
}

# Container images of Debian omit the translations, so they come from the packages.
build_chinese_locale() {
  unpack_debian bookworm locales libc-l10n tzdata bash coreutils findutils grep procps sed sudo systemd util-linux-locales &&
    mkdir -p keep/{lib/locale,share/{locale,zoneinfo/Asia}} &&
    gunzip usr/share/i18n/charmaps/UTF-8.gz &&
    I18NPATH=usr/share/i18n localedef -i zh_CN -f UTF-8 keep/lib/locale/zh_CN.utf8 &&
    mv usr/share/locale/zh_CN keep/share/locale/ &&
    cp -L usr/share/zoneinfo/Asia/Shanghai keep/share/zoneinfo/Asia/ &&
    find . -mindepth 1 -maxdepth 1 ! -name keep -exec rm -r {} + && mv keep/* . && rmdir keep
}
