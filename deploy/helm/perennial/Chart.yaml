apiVersion: v2
name: perennial
description: Scans and renews the certificates of Kubernetes control planes
type: application
version: 1.0.0
appVersion: "1.0.0"
