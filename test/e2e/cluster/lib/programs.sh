# shellcheck shell=bash
# Programs and container images. Downloads and builds are cached in the checkout's ignored .cache directory.

CACHE=$(readlink -m "${HA_CACHE:-$HERE/../../../.cache/cluster}")

# Sets BIN, VERSION and MINOR from KUBEBUILDER_ASSETS.
find_kubernetes() {
  [ -x "${KUBEBUILDER_ASSETS:-}/kubeadm" ] || die "set KUBEBUILDER_ASSETS to the directory of the Kubernetes binaries"
  BIN=$(readlink -f "$KUBEBUILDER_ASSETS")
  VERSION=$("$BIN/kubeadm" version -o short)
  MINOR=$(cut -d. -f2 <<<"$VERSION")
  KUBECTL=$(PATH=$BIN:$PATH command -v kubectl) || die "kubectl is neither in $BIN nor in PATH"
}

# cached NAME FUNCTION ARG...: prints the path of a cache directory. If it is missing, FUNCTION fills it, running inside it.
cached() {
  local entry=$CACHE/$1
  mkdir -p "$CACHE"
  (
    flock 9
    [ ! -d "$entry" ] || exit 0
    rm -rf "$entry.partial"
    mkdir "$entry.partial" && cd "$entry.partial" && "${@:2}" >&2 && mv "$entry.partial" "$entry"
  ) 9>"$CACHE/lock" || die "failed to create $entry"
  echo "$entry"
}

# unpack_debian SUITE PACKAGE...: unpacks packages from this machine's Debian mirror into the current directory, without installing them.
unpack_debian() {
  local mirror package
  # Without an empty status file, apt selects the installed version of a package, which the suite may not have.
  local apt=(env -u SSL_CERT_FILE apt-get -o "Dir::Etc::SourceList=$PWD/apt/list" -o Dir::Etc::SourceParts=/dev/null
    -o "Dir::State::Lists=$PWD/apt/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$PWD/apt" -o Acquire::Retries=3)
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -v security | grep -m1 '/debian/*$') ||
    fail "apt has no Debian mirror" || return 1
  mkdir -p apt/lists/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $1 main" >apt/list
  (cd apt && "${apt[@]}" update && "${apt[@]}" download "${@:2}") >apt/log 2>&1 || fail "$(tail -5 apt/log)" || return 1
  for package in apt/*.deb; do dpkg -x "$package" . || return 1; done
  rm -rf apt
}

build_tool() {
  CGO_ENABLED=0 GO111MODULE=off GOCACHE=$PWD/go PATH=$PATH:/usr/lib/go-1.19/bin go build -o ha-tool "$HERE"/tool/*.go && rm -rf go
}

# Prints the path of the program in tool/, after building it if its source has changed.
tool_path() {
  local directory
  directory=$(cached "tool-$(cat "$HERE"/tool/*.go | sha256sum | cut -c1-12)" build_tool) && echo "$directory/ha-tool"
}

# Replaces the shell with the tool, in the hosts' network, so that signals reach it.
exec_tool() {
  local tool
  tool=$(tool_path) && exec_in_network "$tool" "$@"
}

# build_image ARCHIVE NAME:TAG FILE...
# A FILE is DESTINATION=SOURCE, a library, which keeps its path, or a program, which goes to /usr/local/bin.
# The libraries that they load are added. The first FILE is the image's command.
build_image() {
  local file sources=() entries=() libraries
  for file in "${@:3}"; do sources+=("${file#*=}"); done
  mapfile -t libraries < <(ldd "${sources[@]}" 2>/dev/null | awk '$2 == "=>" {print $3}' | sort -u)
  for file in "${@:3}" /lib64/ld-linux-x86-64.so.2 "${libraries[@]}"; do
    case $file in
      *=*) entries+=("$file") ;;
      *.so | *.so.*) entries+=("$file=$file") ;;
      *) entries+=("/usr/local/bin/${file##*/}=$file") ;;
    esac
  done
  python3 "$HERE/make-image.py" "$2" "$1" "${entries[@]}"
}
