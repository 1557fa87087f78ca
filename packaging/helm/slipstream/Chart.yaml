apiVersion: v2
name: slipstream
description: Mirrors, backs up, copies or restores Kafka topics
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
