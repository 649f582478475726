# shellcheck shell=sh
# The file store operations on a host. INPUTS: files below the root. OUTPUTS: `.perennial-RUN-TOKEN-NAME`, then the target itself.

# --- reading

read_file() {
  if [ "$labelled" = 1 ]; then walk "$path" folders; else walk "$path" none; fi
  [ "$state" = found ] || answer absent "$dangling"
  p=$ROOT$at/$name
  regular "$p"
  opens "$p" || answer unreadable "$err"
  { show; } 3<"$p" || answer unreadable again
}

# Responds with the file that is open on descriptor 3, even if its path now refers to another file.
show() {
  traits=$(stat -L -c '%s %a %u %g %Y %y links=%h:%i %F' /proc/self/fd/3 2>&1) || answer unreadable "$traits"
  case $traits in *' regular file' | *' regular empty file') ;; *) answer unreadable again ;; esac
  [ "${traits%% *}" -le "$limit" ] || answer large "${traits%% *}"
  labels=''
  [ "$labelled" = 0 ] || labels_of /proc/self/fd/3
  out present "$at/$name" "$linked" "$traits" "$labels" "$folders"
  printf '#- '
  case $traits in
  *' regular file')
    base64 <&3 2>/dev/null
    ended=$?
    ;;
  # A file that reports size 0, as in /proc, may be endless, so limit the read.
  *) { ended=$( { { head -c "$((limit + 1))" <&3 2>/dev/null; echo "$?" >&5; } | base64 >&4; } 5>&1); } 4>&1 ;;
  esac
  printf '\0&\0'
  out "$ended"
  finish
}

list_folder() {
  walk "$path" none
  [ "$state" = found ] || answer absent
  enter
  listable
  out names
  set +f
  for name in .* *; do
    case $name in . | ..) continue ;; esac
    if [ -e "./$name" ] || [ -L "./$name" ]; then out "$name"; fi
  done
  finish
}

# --- writing

# glimpse FILE...: runs once in the parent shell of the tasks, and caches the attributes and hashes of the target files before
# staging. Each file is checked again right before it is replaced.
glimpse() {
  for each; do
    shift
    [ ! -f "$each" ] || [ -L "$each" ] || set -- "$@" "$each"
  done
  [ "$#" -gt 0 ] || return 0
  lives=$(stat -c '%s %a %u %g %Y %y %n' "$@" 2>/dev/null)
  IFS=$nl
  for line in $lives; do [ "${line%% *}" -le 1048576 ] || lives=''; done
  unset IFS
  [ -n "$lives" ] || return 0
  sums=$(sha256sum "$@" 2>/dev/null)
  if has getfattr && err=$(getfattr -d -m - -e base64 --absolute-names "$@" 2>&1) && [ -z "$err" ]; then bare=1; fi
}

# line_before TEXT END: finds the line of TEXT that ends with END, and sets line to the part before END.
line_before() {
  line=$nl$1$nl
  case $line in *"$2$nl"*) line=${line%%"$2$nl"*} line=${line##*"$nl"} ;; *) return 1 ;; esac
}

# Sets the same variables as look, from the cache that glimpse filled. Fails if the file is not cached.
recall() {
  [ "$state" = found ] && [ -f "./$name" ] && [ ! -L "./$name" ] || return 1
  line_before "$lives" " $ROOT$at/$name" && traits=$line && line_before "$sums" "  $ROOT$at/$name" && found=$line
}

stage() {
  aim "$path"
  recall || { bare=0; look; }
  [ "$found" = "$expect" ] || answer conflict "$found"
  like=./$name
  [ "$users" = 1 ] || write_draft
  [ "$found" = absent ] || { stage_for_user; } 3<"./$name"
  refuse_users
}

# Stages a replacement for the file on descriptor 3. The user can read the new content, and could point the name at a file that
# they cannot read, such as admin.conf. So the owner, hash and attributes all come from the descriptor.
stage_for_user() {
  like=/proc/self/fd/3 bare=0 mode=0${mode#?}
  [ -f "$like" ] || return
  traits=$(stat -L -c '%s %a %u %g %Y %y' "$like" 2>&1) || answer unreadable "$traits"
  ids=${traits#* * }
  is_users "${ids%% *}" || return
  sha "$like"
  [ "$digest" = "$expect" ] || answer conflict "$digest"
  write_draft
}

write_draft() {
  [ "$state" != nowhere ] || make_folder
  [ "$name" = "$base" ] || answer named "$name"
  if [ "$found" = "$sha" ] && [ "$again" = 0 ]; then
    labels=''
    [ "$labelled" = 0 ] || labels_of "$like"
    answer same "$at" "$traits" "$labels"
  fi
  if [ "$found" = absent ]; then like=''
  else
    ids=${traits#* * }
    uid=${uid:-${ids%% *}} ids=${ids#* }
    gid=${gid:-${ids%% *}}
  fi
  put "$temporary"
  # A resumed run needs the file's name too, which fsync(2) of the file does not guarantee.
  err=$(sync . 2>&1) || drop failed sync-directory "$err"
  answer staged "$at"
}

# Creates and enters one missing directory. It gets the mode of its parent, without write access for group and others.
make_folder() {
  to_missing
  folder_mode=000$(stat -c %a .) || answer failed make-directory unknown
  if err=$(mkdir -m 0700 "./$part" 2>&1); then
    err=$(chmod "${folder_mode#"${folder_mode%???}"}" "./$part" 2>&1 && chmod go-w,ug-s,-t "./$part" 2>&1) ||
      answer failed make-directory "$err"
    sync_folder .
  else
    [ -d "./$part" ] && [ ! -L "./$part" ] || answer failed make-directory "$err"
  fi
  at=$at/$part name=$rest state=absent
  enter
}

# verify NAME: sets verdict to empty if the file has the staged content, and to the problem otherwise.
verify() {
  verdict=''
  if [ "$state" = nowhere ] || [ "$at" != "$folder" ]; then verdict=directory-moved
  elif [ -L "./$1" ]; then verdict=not-regular
  elif [ ! -e "./$1" ]; then
    missing "./$1"
    verdict=ENOENT
  elif [ ! -f "./$1" ]; then verdict=not-regular
  else
    sha "./$1"
    [ "$digest" = "$sha" ] || verdict=bytes-changed
  fi
}

# Checks with a single process that neither the temporary file nor the target has changed since staging.
is_ready() {
  [ "$state" = found ] && [ "$at" = "$folder" ] && [ "$unchanged" = 0 ] || return 1
  for each in "$temporary" "$name"; do [ -f "./$each" ] && [ ! -L "./$each" ] || return 1; done
  [ "$(sha256sum "./$temporary" "./$name" 2>/dev/null)" = "$sha  ./$temporary$nl$expect  ./$name" ]
}

commit() {
  aim "$path"
  is_ready || compare
  make_live
  sync_folder .
  well written
}

compare() {
  verify "$temporary"
  look
  if [ "$found" = "$sha" ]; then
    [ "$unchanged" = 0 ] || well unchanged
    if [ "$expect" != "$sha" ] || { [ ! -e "./$temporary" ] && [ ! -L "./$temporary" ]; }; then
      forget "$temporary"
      sync_folder .
      well unchanged
    fi
  fi
  [ "$found" = "$expect" ] || answer conflict "$found"
  [ "$state" != nowhere ] || answer failed open-directory 'No such file or directory'
  [ -z "$verdict" ] || answer unverified "$verdict"
}

# Ends the task unless the newest claim on the node's lock is still ours. The holder of a newer claim removes our temporary file.
held() {
  newest=0
  set +f
  for claim in "$lock"/*; do
    claim=${claim##*/}
    case $claim in *[!0-9]* | '' | ? | ?? | ??? | ???? | ????? | ?????? | ???????) continue ;; esac
    [ "$claim" -le "$newest" ] || newest=$claim
  done
  set -f
  [ "$newest" -eq "$token" ] || answer lost "$newest"
}

# Moves the staged file into place. Call it directly after checking the target.
make_live() {
  draft=$temporary
  [ -z "$lock" ] || held
  if [ "$expect" != absent ]; then
    move "./$temporary" "./$name" || drop failed rename "$err"
    return 0
  fi
  link_new "./$temporary" "./$name" || {
    ! failed_with "$err" 'File exists' || answer conflict present
    drop failed link "$err"
  }
  forget "$temporary"
}

forget() { err=$(rm -f "./$1" 2>&1) || answer failed unlink-temporary "$err"; }

# Gives the file the name $file and leaves a symlink to it at the old name, or reverts that if $undone is 1.
link_file() {
  aim "$path" all
  [ "$state" = found ] || answer failed open-directory 'No such file or directory'
  if [ "$undone" = 1 ]; then
    [ "$name" != "$file" ] || move "./$file" "./$own" || answer failed rename "$err"
  elif [ "$name" != "$file" ]; then
    [ "$name" = "$own" ] || answer conflict "$name"
    [ "./$file" -ef "./$own" ] || link_new "./$own" "./$file" || answer failed link "$err"
    rm -f "./.$own.link"
    err=$(ln -s "$file" "./.$own.link" 2>&1) || answer failed link "$err"
    move "./.$own.link" "./$own" || answer failed rename "$err"
  fi
  sync_folder .
  answer linked
}

remove() {
  aim "$path"
  look
  if [ "$found" != absent ]; then
    [ "$found" = "$expect" ] || answer conflict "$found"
    err=$(rm -f "./$name" 2>&1) || answer failed unlink "$err"
  fi
  # An interrupted attempt may have removed the file without a sync.
  [ "$state" = nowhere ] || sync_folder .
  answer removed
}

# --- files staged earlier: $folder is their directory, and their names are $prefix, the lock token and $suffix

hold() {
  walk "$folder/." held
  [ "$state" != found ] || enter
}

adopt() {
  hold
  [ "$state" = found ] || answer failed open-directory 'No such file or directory'
  listable
  best='' highest=-1
  set +f
  for entry in "$prefix"*"$suffix"; do
    number=${entry#"$prefix"}
    number=${number%"$suffix"}
    case $number in '' | *[!0-9]*) continue ;; esac
    if [ "$number" -ge "$first" ] && [ "$number" -le "$token" ] && [ "$number" -gt "$highest" ]; then
      if [ -e "./$entry" ] || [ -L "./$entry" ]; then best=$entry highest=$number; fi
    fi
  done
  set -f
  new=$prefix$token$suffix
  if [ -n "$best" ] && [ "$best" != "$new" ]; then
    move "./$best" "./$new" || answer failed adopt-temporary "$err"
    sync_folder .
  fi
  folder=$at
  verify "$new"
  [ -z "$verdict" ] || answer unverified "$verdict"
  answer adopted
}

discard() {
  hold
  [ "$state" = found ] || answer discarded
  forget "$temporary"
  sync_folder .
  answer discarded
}

# Lists the temporary files in a directory that we may write to. The caller decides which of them are stale.
temporaries() {
  walk "$path" none
  [ "$state" != nowhere ] || answer none
  [ "$linked" = 1 ] || [ "$linked_only" = 0 ] || answer none
  [ "$linked" = 0 ] || in_trees "$at/$name" || answer none
  enter
  listable
  out temporaries "$at"
  set +f
  for entry in .perennial-*; do
    if [ -e "./$entry" ] || [ -L "./$entry" ]; then out "$entry"; fi
  done
  finish
}

# sweep NAME...
sweep() {
  hold
  [ "$state" = found ] || answer swept
  for entry; do forget "$entry"; done
  sync_folder .
  answer swept
}
