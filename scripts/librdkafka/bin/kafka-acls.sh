#!/usr/bin/env bash
# Kafka's command for ACLs, as far as librdkafka's tests call it, by way of our command line.
set -euo pipefail

args=()
while [ $# -gt 0 ]; do
  case $1 in
  --add) action=add ;;
  --remove) action=delete ;;
  --force) args+=(--execute) ;;
  --allow-principal) user=$2; shift ;;
  --deny-principal) user=$2; args+=(--deny); shift ;;
  --allow-host | --deny-host) args+=(--host "$2"); shift ;;
  --operation) args+=(--operation "${2,,}"); shift ;;
  --bootstrap-server) args+=(--bootstrap "$2"); shift ;;
  *) args+=("$1" "$2"); shift ;;
  esac
  shift
done
exec "$(dirname "$0")/../../millrace" acl "$action" "$user" "${args[@]}"
