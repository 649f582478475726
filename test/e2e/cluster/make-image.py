"""Packs files into a single-layer image archive, as `docker save` writes it, without a daemon.

Usage: make-image.py NAME:TAG ARCHIVE DESTINATION=SOURCE...
The first file is the image's command. IMAGE_ENVIRONMENT holds further NAME=VALUE pairs for its environment.
"""

import hashlib
import io
import json
import os
import sys
import tarfile
from pathlib import Path, PurePosixPath


def add_file(archive, name, content):
    entry = tarfile.TarInfo(name)
    entry.size = len(content)
    entry.mode = 0o755
    archive.addfile(entry, io.BytesIO(content))


def build_layer(files):
    paths = {PurePosixPath(destination.lstrip("/")): source for destination, source in files}
    directories = {str(parent) for path in paths for parent in path.parents} - {"."} | {"tmp"}
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        for directory in sorted(directories):
            entry = tarfile.TarInfo(directory)
            entry.type = tarfile.DIRTYPE
            entry.mode = 0o755
            archive.addfile(entry)
        for path, source in paths.items():
            add_file(archive, str(path), Path(source).read_bytes())
    return layer.getvalue()


def main(name, output, *arguments):
    files = [argument.split("=", 1) for argument in arguments]
    layer = build_layer(files)
    environment = ["PATH=/usr/local/bin:/usr/bin:/bin", *os.environ.get("IMAGE_ENVIRONMENT", "").split()]
    config = json.dumps(
        {
            "architecture": "amd64",
            "os": "linux",
            "config": {"Env": environment, "Cmd": [files[0][0]]},
            "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]},
            "history": [{"created_by": "make-image.py"}],
        }
    ).encode()
    config_name = hashlib.sha256(config).hexdigest() + ".json"
    manifest = json.dumps([{"Config": config_name, "RepoTags": [name], "Layers": ["layer.tar"]}]).encode()
    with tarfile.open(output, "w") as archive:
        add_file(archive, config_name, config)
        add_file(archive, "layer.tar", layer)
        add_file(archive, "manifest.json", manifest)


if __name__ == "__main__":
    main(*sys.argv[1:])
