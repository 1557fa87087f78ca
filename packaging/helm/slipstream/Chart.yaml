apiVersion: v2
name: slipstream
description: Mirrors, backs up, copies or restores Kafka topics
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
annotations:
  slipstream/image: ""  # a release writes REGISTRY/REPOSITORY here: the default of an empty image.repository
