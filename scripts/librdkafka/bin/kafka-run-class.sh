#!/usr/bin/env bash
# Runs one of the suite's Java classes with Kafka's client, as Kafka's script of this name does.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$CLASSPATH:$KAFKA_JARS/*" "$@"
