# What scripts/chaos adds to compose.yaml, to break more of it than an engine can: each broker's disk is a small one in
# memory, and each node's files in the volume `faults` say how far its clock is ahead, and how long its syncs take.
#
# `keeper` is no node. It holds the disks while nodes are down; in it, disks are filled, emptied and corrupted.
version: '3.9'

x-chaotic: &chaotic
  volumes:
    - ../test/rig/skewed-clock.ts:/chaos/skewed-clock.mts:ro
    - ../test/rig/delayed-syncs.ts:/chaos/delayed-syncs.mts:ro
    - faults:/faults:ro

x-preloads: &preloads
  NODE_OPTIONS: --import=/chaos/skewed-clock.mts --import=/chaos/delayed-syncs.mts

x-broker-environment: &broker-environment
  <<: *preloads
  MILLRACE_SHARDS: ${CHAOS_SHARDS:--1}

x-small-disk: &small-disk
  driver_opts: { type: tmpfs, device: tmpfs, o: 'size=256m,uid=1000,gid=1000' }

services:
  keeper:
    image: ${MILLRACE_IMAGE:-millrace:local}
    entrypoint: [sleep, infinity]
    healthcheck: { disable: true }
    init: true
    user: '0'
    network_mode: none
    volumes:
      - ../test/rig/file-damage.ts:/chaos/file-damage.mts:ro
      - faults:/faults
      - controller-101:/disks/controller-101
      - controller-102:/disks/controller-102
      - controller-103:/disks/controller-103
      - broker-1:/disks/broker-1
      - broker-2:/disks/broker-2
      - broker-3:/disks/broker-3

  controller-101:
    <<: *chaotic
    environment:
      <<: *preloads
      CLOCK_SKEW_FILE: /faults/controller-101.clock
      SYNC_DELAY_FILE: /faults/controller-101.syncs
  controller-102:
    <<: *chaotic
    environment:
      <<: *preloads
      CLOCK_SKEW_FILE: /faults/controller-102.clock
      SYNC_DELAY_FILE: /faults/controller-102.syncs
  controller-103:
    <<: *chaotic
    environment:
      <<: *preloads
      CLOCK_SKEW_FILE: /faults/controller-103.clock
      SYNC_DELAY_FILE: /faults/controller-103.syncs
  broker-1:
    <<: *chaotic
    environment:
      <<: *broker-environment
      CLOCK_SKEW_FILE: /faults/broker-1.clock
      SYNC_DELAY_FILE: /faults/broker-1.syncs
  broker-2:
    <<: *chaotic
    environment:
      <<: *broker-environment
      CLOCK_SKEW_FILE: /faults/broker-2.clock
      SYNC_DELAY_FILE: /faults/broker-2.syncs
  broker-3:
    <<: *chaotic
    environment:
      <<: *broker-environment
      CLOCK_SKEW_FILE: /faults/broker-3.clock
      SYNC_DELAY_FILE: /faults/broker-3.syncs

volumes:
  faults: {}
  broker-1: *small-disk
  broker-2: *small-disk
  broker-3: *small-disk
