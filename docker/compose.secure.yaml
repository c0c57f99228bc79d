# The cluster of compose.yaml with TLS, logins and ACLs. Clients on this machine connect to 127.0.0.1:19091, :19092,
# :19093. See README.md beside this file.
#
# The service `secrets` runs first. It makes an authority, a certificate and passwords in a volume, copies what clients
# need to docker/secrets, and prints the lines to paste. All nodes share that certificate, so this is not a production setup.
#
# Valid for docker-compose 1.29 and for `docker compose`. Every MILLRACE_… variable is a key of docs/reference/config.md.
version: '3.9'

x-node: &node
  image: ${MILLRACE_IMAGE:-millrace:local}
  build:
    context: ..
    dockerfile: docker/Dockerfile
    args:
      BASE_IMAGE: ${BASE_IMAGE:-node:24-bookworm-slim}
  init: true
  # Not for containers that somebody killed or stopped.
  restart: on-failure
  # Leaderships are handed over and logs are flushed first.
  stop_grace_period: 20s

x-environment: &environment
  MILLRACE_CONTROLLER_QUORUM_VOTERS: 101@controller-101:9192,102@controller-102:9192,103@controller-103:9192
  MILLRACE_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:SASL_SSL,INTERNAL:SASL_SSL,HOST:SASL_SSL
  MILLRACE_SSL_KEYSTORE_LOCATION: /secrets/node.pem
  MILLRACE_SSL_TRUSTSTORE_LOCATION: /secrets/ca.pem
  MILLRACE_SASL_ENABLED_MECHANISMS: SCRAM-SHA-256,SCRAM-SHA-512,PLAIN
  MILLRACE_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-512
  MILLRACE_SASL_NODE_USERNAME: node
  MILLRACE_SASL_NODE_PASSWORD: $${file:/secrets/node.password}
  MILLRACE_INITIAL_USER_NAME: admin
  MILLRACE_INITIAL_USER_PASSWORD: $${file:/secrets/admin.password}
  MILLRACE_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
  MILLRACE_SUPER_USERS: User:admin

x-controller: &controller
  <<: *node
  command: controller
  networks: [cluster]
  depends_on:
    secrets: { condition: service_completed_successfully }

x-broker: &broker
  <<: *node
  command: broker
  depends_on:
    controller-101: { condition: service_healthy }
    controller-102: { condition: service_healthy }
    controller-103: { condition: service_healthy }

x-broker-environment: &broker-environment
  <<: *environment
  MILLRACE_PROCESS_ROLES: broker
  MILLRACE_LISTENERS: INTERNAL://0.0.0.0:9092,HOST://0.0.0.0:9094
  MILLRACE_INTER_BROKER_LISTENER_NAME: INTERNAL
  # The engine publishes it on a free port, unless REGISTRY_1_PORT and so on name one.
  MILLRACE_SCHEMA_REGISTRY_LISTENERS: HTTPS://0.0.0.0:8081
  # The registry checks logins at this listener. A container can't reach the address that HOST advertises.
  MILLRACE_DASHBOARD_LISTENER_NAME: INTERNAL
  # The command line, in `docker-compose exec broker-1 millrace …`.
  MILLRACE_COMMAND_CONFIG: /secrets/client.properties

services:
  secrets:
    <<: *node
    restart: 'no'
    healthcheck: { disable: true }
    network_mode: none
    # As root, to give the nodes' files to the nodes' user, and the clients' files to the owner of docker/secrets.
    user: '0'
    working_dir: /checkout
    volumes: ['secrets:/secrets', '${CLIENT_FOLDER:-./secrets}:/checkout/docker/secrets']
    environment:
      NET: ${CLUSTER_NET:-10.213.7}
      PUBLISHED: 127.0.0.1:${BROKER_1_PORT:-19091},127.0.0.1:${BROKER_2_PORT:-19092},127.0.0.1:${BROKER_3_PORT:-19093}
    entrypoint:
      - sh
      - -ec
      - |
        hosts=
        for n in 1 2 3; do hosts="$$hosts --host controller-10$$n --host broker-$$n --host $$NET.1$$n"; done
        millrace config secrets /secrets $$hosts --bootstrap $$PUBLISHED --client-folder docker/secrets
        millrace config secrets /secrets $$hosts --bootstrap $$NET.11:9092,$$NET.12:9092,$$NET.13:9092 >/dev/null
        chown -R 1000:1000 /secrets
        chown --reference=docker/secrets docker/secrets/*

  controller-101:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '101'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['secure-controller-101:/var/lib/millrace', 'secrets:/secrets:ro']

  controller-102:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '102'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['secure-controller-102:/var/lib/millrace', 'secrets:/secrets:ro']

  controller-103:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '103'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['secure-controller-103:/var/lib/millrace', 'secrets:/secrets:ro']

  broker-1:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '1'
      MILLRACE_ADVERTISED_LISTENERS: INTERNAL://${CLUSTER_NET:-10.213.7}.11:9092,HOST://127.0.0.1:${BROKER_1_PORT:-19091}
    ports: ['127.0.0.1:${BROKER_1_PORT:-19091}:9094', '127.0.0.1:${REGISTRY_1_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.11' } }
    volumes: ['secure-broker-1:/var/lib/millrace', 'secrets:/secrets:ro']

  broker-2:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '2'
      MILLRACE_ADVERTISED_LISTENERS: INTERNAL://${CLUSTER_NET:-10.213.7}.12:9092,HOST://127.0.0.1:${BROKER_2_PORT:-19092}
    ports: ['127.0.0.1:${BROKER_2_PORT:-19092}:9094', '127.0.0.1:${REGISTRY_2_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.12' } }
    volumes: ['secure-broker-2:/var/lib/millrace', 'secrets:/secrets:ro']

  broker-3:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '3'
      MILLRACE_ADVERTISED_LISTENERS: INTERNAL://${CLUSTER_NET:-10.213.7}.13:9092,HOST://127.0.0.1:${BROKER_3_PORT:-19093}
    ports: ['127.0.0.1:${BROKER_3_PORT:-19093}:9094', '127.0.0.1:${REGISTRY_3_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.13' } }
    volumes: ['secure-broker-3:/var/lib/millrace', 'secrets:/secrets:ro']

networks:
  cluster:
    ipam:
      config:
        - subnet: ${CLUSTER_NET:-10.213.7}.0/24
          # Containers without an address of their own get theirs from the upper half.
          ip_range: ${CLUSTER_NET:-10.213.7}.128/25

# Not the volumes of compose.yaml, so that file never opens this cluster's data.
volumes:
  secrets: {}
  secure-controller-101: {}
  secure-controller-102: {}
  secure-controller-103: {}
  secure-broker-1: {}
  secure-broker-2: {}
  secure-broker-3: {}
