# Each node keeps a backup of its own in S3.
cluster:
  existingSecret: likewise-cluster
backup:
  byNodes: true
  target: s3://backups/likes/
  keep: 30d
  secret: likes-s3
  env: {AWS_ENDPOINT_URL: "https://s3.example.org:9000", AWS_REGION: eu-central-1}
  caSecret: likes-s3-ca
  extraEgress:
    - ports: [{port: 80}]
auth:
  tokensSecret: likes-tokens
