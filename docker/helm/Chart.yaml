apiVersion: v2
name: millrace
description: An event log that speaks Kafka's protocol
type: application
version: 0.7.0
appVersion: 0.7.0
# A node reads its id from the label apps.kubernetes.io/pod-index.
kubeVersion: '>=1.28.0-0'
keywords: [kafka, streaming]
