apiVersion: v2
name: squorum
description: A replicated message queue with the Amazon SQS and SNS APIs
type: application
version: 0.5.0-dev
appVersion: 0.5.0-dev
kubeVersion: ">=1.27.0-0"
keywords: [sqs, sns, queue]
