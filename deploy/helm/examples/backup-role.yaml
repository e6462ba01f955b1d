# Backups to S3 without a stored key. Without backup.s3.secretName, the backup and restore Jobs get
# their credentials for S3 from the standard AWS credential chain. They still use the root key or the
# backup key for the cluster.
#
# These values use IAM roles for service accounts (IRSA) on Amazon EKS. They create the service account
# squorum-backup, and the role must trust system:serviceaccount:default:squorum-backup. On other
# platforms, set the following in jobs.backup:
#
# - EKS Pod Identity: set serviceAccountName to the account that is associated with the role.
# - Another cluster that AWS or the S3 service trusts as an OIDC provider: mount a projected token, and
#   set AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE in extraEnv. For a service other than AWS, also
#   set AWS_ENDPOINT_URL_STS.
# - Google Kubernetes Engine: Squorum cannot use a Google identity for S3 requests, so store an HMAC key
#   in backup.s3.secretName. Alternatively, set backup.claimName to a Cloud Storage FUSE volume, set
#   serviceAccountName, and add gke-gcsfuse/volumes: "true" to podAnnotations.
# - Azure Kubernetes Service: Blob Storage has no S3 API, so set backup.claimName. If the volume uses
#   workload identity, add azure.workload.identity/client-id to serviceAccountAnnotations and
#   azure.workload.identity/use: "true" to podLabels.
backup:
  enabled: true
  s3: {url: "s3://backups/squorum", region: eu-west-1}
jobs:
  backup:
    serviceAccountAnnotations:
      eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/squorum-backup
