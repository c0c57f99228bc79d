# Three controllers and three brokers on a private network, each with a volume of its own; clients on this machine
# connect to 127.0.0.1:19091, :19092, :19093, and the dashboard is at http://127.0.0.1:19090. See README.md beside this file.
#
# A broker has two listeners, and tells whoever came in by one of them the addresses of that one: PLAINTEXT is for the
# other nodes and for clients in the network, HOST for clients on this machine, who need the published ports. Inside,
# brokers have fixed addresses, and not names: a name is gone with its container, and the engine asks the world for it.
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
  # Nothing is encrypted and nobody logs in: the network is private, and ports are published on loopback only.
  MILLRACE_ALLOW_INSECURE: 'true'

x-controller: &controller
  <<: *node
  command: controller
  networks: [cluster]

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
  MILLRACE_LISTENERS: PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:9094
  MILLRACE_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT
  # The engine publishes it on a free port, unless REGISTRY_1_PORT and so on name one.
  MILLRACE_SCHEMA_REGISTRY_LISTENERS: 0.0.0.0:8081
  # The service `dashboard` forwards browsers to this port.
  MILLRACE_HTTP_LISTENERS: 0.0.0.0:8092
  # The command line, in `docker-compose exec broker-1 millrace …`.
  MILLRACE_BOOTSTRAP: ${CLUSTER_NET:-10.213.7}.11:9092,${CLUSTER_NET:-10.213.7}.12:9092,${CLUSTER_NET:-10.213.7}.13:9092

services:
  controller-101:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '101'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['controller-101:/var/lib/millrace']

  controller-102:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '102'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['controller-102:/var/lib/millrace']

  controller-103:
    <<: *controller
    environment:
      <<: *environment
      MILLRACE_NODE_ID: '103'
      MILLRACE_LISTENERS: CONTROLLER://0.0.0.0:9192
    volumes: ['controller-103:/var/lib/millrace']

  broker-1:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '1'
      MILLRACE_ADVERTISED_LISTENERS: PLAINTEXT://${CLUSTER_NET:-10.213.7}.11:9092,HOST://127.0.0.1:${BROKER_1_PORT:-19091}
    ports: ['127.0.0.1:${BROKER_1_PORT:-19091}:9094', '127.0.0.1:${REGISTRY_1_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.11' } }
    volumes: ['broker-1:/var/lib/millrace']

  broker-2:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '2'
      MILLRACE_ADVERTISED_LISTENERS: PLAINTEXT://${CLUSTER_NET:-10.213.7}.12:9092,HOST://127.0.0.1:${BROKER_2_PORT:-19092}
    ports: ['127.0.0.1:${BROKER_2_PORT:-19092}:9094', '127.0.0.1:${REGISTRY_2_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.12' } }
    volumes: ['broker-2:/var/lib/millrace']

  broker-3:
    <<: *broker
    environment:
      <<: *broker-environment
      MILLRACE_NODE_ID: '3'
      MILLRACE_ADVERTISED_LISTENERS: PLAINTEXT://${CLUSTER_NET:-10.213.7}.13:9092,HOST://127.0.0.1:${BROKER_3_PORT:-19093}
    ports: ['127.0.0.1:${BROKER_3_PORT:-19093}:9094', '127.0.0.1:${REGISTRY_3_PORT:-}:8081']
    networks: { cluster: { ipv4_address: '${CLUSTER_NET:-10.213.7}.13' } }
    volumes: ['broker-3:/var/lib/millrace']

  # Every broker serves the dashboard. This service forwards one published port to a broker that responds, so that the URL
  # works while any broker runs. It prints the URL once all brokers are ready.
  dashboard:
    <<: *node
    # It does not wait for healthy brokers, because `up -d` would then block, and fail while one of them is broken.
    depends_on: [broker-1, broker-2, broker-3]
    ports: ['127.0.0.1:${DASHBOARD_PORT:-19090}:8092']
    networks: [cluster]
    # Otherwise each `up` would leave an unused volume behind.
    tmpfs: /var/lib/millrace
    environment:
      NET: ${CLUSTER_NET:-10.213.7}
      URL: http://127.0.0.1:${DASHBOARD_PORT:-19090}
    entrypoint:
      - node
      - --input-type=module
      - --eval
      - |
        import { get } from 'node:http'
        import { connect, createServer } from 'node:net'
        import { pipeline } from 'node:stream'
        import { setTimeout as delay } from 'node:timers/promises'

        const brokers = [11, 12, 13].map((last) => process.env.NET + '.' + last)
        const upstreams = new Set()
        let current = brokers[0]
        let isAnnounced = false

        // Resolves to 2 if the broker is ready, 1 if it only responds, and 0 otherwise.
        const probe = (host) =>
          new Promise((resolve) => {
            get({ host, port: 8092, path: '/readyz', signal: AbortSignal.timeout(3000) }, (response) =>
              resolve(response.resume().statusCode === 200 ? 2 : 1),
            ).on('error', () => resolve(0))
          })

        createServer({ allowHalfOpen: true }, (browser) => {
          const upstream = connect({ host: current, port: 8092, allowHalfOpen: true })
          upstreams.add(upstream)
          // An error closes both sockets, and the page reconnects by itself.
          pipeline(browser, upstream, browser, () => upstreams.delete(upstream))
        }).listen(8092, '0.0.0.0')
        process.on('SIGTERM', () => process.exit())

        for (;; await delay(1000)) {
          const scores = await Promise.all(brokers.map(probe))
          const best = Math.max(...scores)
          // Stay with a broker as long as possible, because each keeps its own timeline of events.
          if (scores[brokers.indexOf(current)] < best) {
            current = brokers[scores.indexOf(best)]
            for (const upstream of upstreams) upstream.destroy()
          }
          // A broker that is broken from the start must not hide the URL for ever.
          if (!isAnnounced && (Math.min(...scores) === 2 || (best === 2 && process.uptime() > 30))) {
            isAnnounced = true
            console.log('The dashboard is at ' + process.env.URL)
          }
        }

networks:
  cluster:
    ipam:
      config:
        - subnet: ${CLUSTER_NET:-10.213.7}.0/24
          # Containers without an address of their own get theirs from the upper half.
          ip_range: ${CLUSTER_NET:-10.213.7}.128/25

volumes:
  controller-101: {}
  controller-102: {}
  controller-103: {}
  broker-1: {}
  broker-2: {}
  broker-3: {}
