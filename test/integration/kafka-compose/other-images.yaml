# Two single nodes, as teams write them for bitnami/kafka and confluentinc/cp-kafka. They share their ports, as on the host's network.
version: '3.9'

services:
  bitnami:
    image: ${IMAGE}
    user: '1001'
    # Docker must not pass unknown names on to this machine's name server.
    dns: 127.0.0.1
    ports: ['127.0.0.1:${PORT_1}:9094']
    volumes: ['data:/bitnami']
    environment:
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_PROCESS_ROLES: controller,broker
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@bitnami:9093
      KAFKA_CFG_LISTENERS: SASL_PLAINTEXT://:9094,CONTROLLER://:9093
      KAFKA_CFG_ADVERTISED_LISTENERS: SASL_PLAINTEXT://127.0.0.1:${PORT_1}
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:SASL_PLAINTEXT
      KAFKA_CLIENT_USERS: ann,bob
      KAFKA_CLIENT_PASSWORDS: one,two

  confluent:
    image: ${IMAGE}
    network_mode: service:bitnami
    command:
      - bash
      - -ec
      - |
        sed -i /zk-ready/d /etc/confluent/docker/ensure
        echo "kafka-storage format -t $$(kafka-storage random-uuid) -c /etc/kafka/kafka.properties" >>/etc/confluent/docker/ensure
        exec /etc/confluent/docker/run
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:29092
    healthcheck: { test: nc -z localhost 29092, interval: 1s, retries: 120 }

  client:
    image: ${IMAGE}
    network_mode: service:bitnami
    command:
      - bash
      - -ec
      - |
        cub kafka-ready -b localhost:29092 1 120
        echo ann:42 | kafka-console-producer --broker-list localhost:29092 --topic scores --property parse.key=true --property key.separator=:
        kafka-console-consumer.sh --bootstrap-server localhost:29092 --topic scores --from-beginning --max-messages 1 --property print.key=true 2>/dev/null
        ! millrace-ready && ! nc -z localhost 1

volumes:
  data: {}
