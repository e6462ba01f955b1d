# Scales the Deployment `worker` by the length of the queue `orders`, with KEDA's SQS scaler.
# docs/deploy/kubernetes-options.md shows how to create the Secret squorum-keda.
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: squorum
spec:
  secretTargetRef:
    - {parameter: awsAccessKeyID, name: squorum-keda, key: AWS_ACCESS_KEY_ID}
    - {parameter: awsSecretAccessKey, name: squorum-keda, key: AWS_SECRET_ACCESS_KEY}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: worker
spec:
  scaleTargetRef:
    name: worker
  minReplicaCount: 0
  maxReplicaCount: 20
  triggers:
    - type: aws-sqs-queue
      authenticationRef:
        name: squorum
      metadata:
        # KEDA runs in its own namespace, so the host name must include that of Squorum.
        awsEndpoint: http://squorum.default.svc:9324
        awsRegion: us-east-1
        queueURL: http://squorum.default.svc:9324/000000000000/orders
        # Number of visible and in-flight messages for each worker.
        queueLength: "5"
