# Adds a bucket to compose.yaml: the S3 server Garage, to which the brokers back the cluster up.
# See README.md beside this file.
#
#   docker volume create millrace-bucket
#   docker-compose -f docker/compose.yaml -f docker/compose.backup.yaml up -d
#
# The bucket is on the same machine as the brokers, and its keys are in this file, so this is not a production setup.
version: '3.9'

x-keys: &keys
  AWS_ACCESS_KEY_ID: GK000000000000000000000001
  AWS_SECRET_ACCESS_KEY: '0000000000000000000000000000000000000000000000000000000000000001'

x-admin: &admin
  GARAGE_ADMIN_TOKEN: not-a-secret

x-broker: &broker
  depends_on:
    create-bucket: { condition: service_completed_successfully }
  environment:
    <<: *keys
    MILLRACE_REMOTE_STORAGE_URL: s3://millrace/cluster
    MILLRACE_REMOTE_STORAGE_ENDPOINT: http://${CLUSTER_NET:-10.213.7}.20:3900
    MILLRACE_REMOTE_STORAGE_REGION: garage
    # Topics may keep their old records in the bucket alone, with remote.storage.enable=true.
    MILLRACE_REMOTE_LOG_STORAGE_SYSTEM_ENABLE: 'true'

services:
  s3:
    image: ${S3_IMAGE:-dxflrs/garage:v2.2.0}
    command: [/garage, server]
    init: true
    restart: on-failure
    environment:
      <<: *admin
      GARAGE_RPC_SECRET: '0000000000000000000000000000000000000000000000000000000000000002'
      RUST_LOG: warn
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.20' } }
    volumes: ['./garage/garage.toml:/etc/garage.toml:ro', 'bucket:/var/lib/garage']

  # Garage's image has no shell, so this runs in ours.
  create-bucket:
    image: ${MILLRACE_IMAGE:-millrace:local}
    entrypoint: [node, /create-bucket.mjs]
    healthcheck: { disable: true }
    depends_on: [s3]
    environment:
      <<: [*keys, *admin]
      GARAGE_ADMIN: http://${CLUSTER_NET:-10.213.7}.20:3903
    networks: [cluster]
    volumes: ['./garage/create-bucket.mjs:/create-bucket.mjs:ro']

  broker-1: *broker
  broker-2: *broker
  broker-3: *broker

volumes:
  # It is external, so `down -v` removes the cluster and keeps its backups.
  bucket:
    external: true
    name: ${BUCKET_VOLUME:-millrace-bucket}
