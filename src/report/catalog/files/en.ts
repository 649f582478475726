// English: findings about missing, damaged and exposed files.
import { listDistinct } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const filesWords = {
  findings: {
    "certificate-missing": {
      meaning: "The certificate, key or kubeconfig does not exist.",
      message: ({ path, params }) =>
        `certificate file ${path} does not exist${params.volatileDirectory === undefined ? "" : `; ${params.volatileDirectory} is emptied at boot`}`,
      actions: {
        "persist-cert-dir": (p: Texts<"directory">) =>
          `first set the kubelet's --cert-dir to a persistent directory, such as /var/lib/kubelet/pki, and run systemctl daemon-reload. Its kubeconfig must not name files below ${p.directory} either, or the next reboot deletes them again`,
      },
      many: (views) => `${views.length} certificate files do not exist`,
    },
    "key-missing": {
      meaning: "The certificate, key or kubeconfig does not exist.",
      message: ({ params, name }) =>
        name === "sa"
          ? `service account key ${params.path} does not exist: the API server cannot restart without it`
          : params.isEmbedded
            ? `${params.path} has no private key, so its certificate cannot be used`
            : `private key ${params.path} does not exist, so its certificate cannot be used`,
      many: (views) => `${views.length} private keys do not exist, so their certificates cannot be used`,
    },
    "kubeconfig-missing": {
      meaning: "The certificate, key or kubeconfig does not exist.",
      message: ({ path }) => `kubeconfig ${path} does not exist`,
      many: (views) => `${views.length} kubeconfigs do not exist`,
    },
    "authority-missing": {
      meaning:
        "The CA certificate does not exist, so the certificates that it signed cannot be verified or renewed.",
      message: ({ path, name }) =>
        `CA certificate ${path} does not exist; certificates signed by ${name} cannot be verified or renewed`,
      actions: {
        "copy-ca":
          "restore the file from a backup, or copy it from another control-plane node, then restart the processes that read the file",
      },
    },
    "object-unreadable": {
      meaning: "The file exists but could not be read.",
      message: ({ params }) => `${params.path} exists but could not be read: ${params.reason}`,
      many: (views) =>
        views.every(({ needsRoot }) => needsRoot)
          ? `${views.length} files are unreadable: run as root (sudo)`
          : `${views.length} files exist but could not be read (${listDistinct(views.map(({ params }) => params.reason))})`,
      actions: {
        "replace-directory": "replace the empty directory with an empty file",
        "recreate-directory": "remove the empty directory and recreate the file",
      },
    },
    "link-dangling": {
      meaning: "A symbolic link points to a file that does not exist.",
      message: ({ params }) => `${params.path} is a symlink to ${params.target}, which does not exist`,
      actions: {
        "list-link": "list the symlink and its directory",
        "repoint-link":
          "restore the symlink's missing target from a backup, or point the symlink at the newest certificate file",
      },
    },
    "certificate-broken": {
      meaning: "The certificate, key or kubeconfig cannot be parsed.",
      message: ({ params }) => `${params.path} does not contain a readable certificate: ${params.reason}`,
    },
    "file-truncated": {
      meaning: "The file is truncated, for example by an interrupted write or a full disk.",
      message: ({ params }) =>
        `${params.path} is truncated (${params.bytes} bytes): a write was interrupted or the disk was full`,
      actions: {
        "copy-from-control-plane":
          "copy the file from a control-plane node (replace OTHER with that node's address), then restart the programs that read the file",
        "reissue-truncated":
          "if there is no backup, the damaged certificate's subject and CA are unknown: issue a new certificate as the program's installation guide describes, then restart the program",
        "check-space": "check for free disk space",
      },
    },
    "key-broken": {
      meaning: "The certificate, key or kubeconfig cannot be parsed.",
      message: ({ params, name }) =>
        `${params.path} does not contain a readable ${name === "sa" ? "key" : "private key"}: ${params.reason}`,
      actions: {
        "convert-public-key":
          "the file must contain a public key in PEM format. To print an OpenSSH public key in that format",
      },
    },
    "key-encrypted": {
      meaning: "The private key is encrypted, so Kubernetes components cannot load it.",
      message: ({ params }) =>
        `private key ${params.path} is encrypted (${params.format}); Kubernetes components cannot load it`,
    },
    "kubeconfig-broken": {
      meaning: "The certificate, key or kubeconfig cannot be parsed.",
      message: ({ params }) => `failed to parse kubeconfig ${params.path}: ${params.reason}`,
    },
    "manifest-broken": {
      meaning:
        "The kubelet configuration or a static pod manifest cannot be parsed, so the default certificate paths are assumed.",
      message: ({ params }) =>
        `failed to parse static pod manifest ${params.path}: ${params.reason}; using kubeadm's default certificate paths`,
    },
    "kubelet-config-broken": {
      meaning:
        "The kubelet configuration or a static pod manifest cannot be parsed, so the default certificate paths are assumed.",
      message: ({ params }) =>
        `failed to parse kubelet configuration ${params.path}: ${params.reason}; using the default certificate paths`,
      actions: {
        "correct-kubelet-config": (p: Texts<"path">) =>
          `correct ${p.path}, or restore it from a backup or a similar node; the kubelet fails to start with an invalid configuration, and logs the reason`,
      },
    },
    "mode-too-open": {
      meaning: "The file's permissions are too open.",
      message: ({ params }) =>
        `${params.path} has mode ${params.mode}, expected ${params.atMost} or stricter; other users can read it`,
      many: (views) => `${views.length} files are readable by users other than root`,
    },
    "owner-unexpected": {
      meaning: "The file is not owned by root.",
      message: ({ params }) =>
        `${params.path} is owned by uid ${params.uid}, gid ${params.gid} instead of root`,
      many: (views) =>
        `${views.length} files are not owned by root (current owners: ${listDistinct(views.map(({ params }) => `uid ${params.uid}, gid ${params.gid}`))})`,
      actions: {
        "find-owner": "identify the user who owns the file",
        "change-owner": "if no process needs to access the file as that user, change the owner to root",
      },
    },
    "link-leaves-tree": {
      meaning:
        "A symbolic link points outside the directories that Perennial may write to, so the file is not written.",
      message: ({ params }) =>
        `${params.path} links to ${params.target}, which is outside the directories that Perennial may modify; Perennial does not modify the symlink's target`,
      many: (views) =>
        `${views.length} files are reached through symlinks to targets outside the directories that Perennial may modify`,
      actions: {
        "allow-link-later": (p: Texts<"option">) => `if this is intended, add ${p.option} when you renew`,
        "renew-through-link": "if the symlink is intended, allow Perennial to modify its target",
      },
    },
    "left-over-temporary": {
      meaning: "An interrupted run left a temporary file, which may contain a private key.",
      message: ({ params }) =>
        `${params.path} is a temporary file of a running or interrupted run; it may contain a private key`,
      many: (views) =>
        `${views.length} temporary files belong to a running or interrupted run; they may contain private keys`,
      actions: {
        "find-run-of-leftovers":
          "check for an unfinished run, because resume or rollback removes the run's temporary files",
        "remove-leftovers": "if there is no unfinished run, remove the temporary files",
      },
    },
    "name-not-utf8": {
      meaning: "The file's name is not valid UTF-8, so the file is neither read nor written.",
      message: ({ params }) =>
        `the name of ${params.path} is not UTF-8 (invalid bytes are shown as \\xNN): the file was not read and is never modified`,
      actions: {
        "rename-file":
          "rename the file to an ASCII name (use mv -i with a pattern such as *.crt); to show the bytes of its name",
      },
    },
    "key-in-clear": {
      meaning: "A private key is stored unencrypted in a ConfigMap or a database.",
      message: ({ params }) =>
        `the private key in ${params.path} is stored unencrypted in a ${params.store === "configmap" ? "ConfigMap, which any user with view access to the namespace can read" : "database, and in each of its backups"}`,
      actions: {
        "restrict-config-maps":
          "if the application supports Secrets, move the key to a Secret. While the key is in a ConfigMap, restrict who can read ConfigMaps in this namespace",
        "restrict-table":
          "restrict who can read the database table that holds the private key, and the backups of the database",
      },
    },
  },
  actions: {
    recreate: "recreate the file (with the subject and SANs of an old copy, if one is found)",
    "copy-service-account-keys":
      "or copy sa.key and sa.pub from another control-plane node; never create a new service account key pair manually: all service account tokens would become invalid",
    "regenerate-kubelet-serving":
      "move the damaged files aside and restart the kubelet, which generates or requests a new serving certificate",
  },
} satisfies TopicWords;
