packages:
  - packages/*
  - docs
nodeVersion: 24.21.0
pmOnFail: ignore
verifyDepsBeforeRun: install
catalogMode: strict
allowBuilds:
  node: true
  esbuild: false
  msgpackr-extract: false
  cpu-features: false
  protobufjs: false
  ssh2: false
# Node for this repository, where there is a build of it. Not in package.json, because applications that install Millrace
# from git would get it, too.
packageExtensions:
  millrace:
    optionalDependencies:
      node: 24.21.0
catalog:
  '@arethetypeswrong/core': 0.18.5
  '@bufbuild/protobuf': 2.17.0
  '@durable-streams/client': 0.2.7
  '@electric-sql/pglite': 0.6.4
  '@nestjs/common': 12.7.2
  '@nestjs/core': 12.7.0
  '@nestjs/microservices': 12.6.3
  '@node-rs/crc32': 1.10.8
  '@opentelemetry/api': 1.9.1
  '@opentelemetry/sdk-trace-node': 2.12.2
  '@platformatic/kafka': 2.12.1
  '@types/node': 24.10.1
  '@types/pg': 8.23.1
  '@types/semver': 7.8.0
  '@xterm/headless': 6.0.0
  ajv: 8.21.0
  avsc: 5.7.9
  aws4fetch: 1.0.20
  bullmq: 6.9.0
  commander: 15.1.0
  croner: 11.2.2
  csv-parse: 7.0.3
  csv-stringify: 6.9.0
  diff: 10.0.1
  dot-properties: 1.1.2
  fast-check: 4.10.2
  ioredis: 6.2.0
  jose: 6.3.1
  kafkajs: 2.2.4
  knip: 6.44.2
  lz4-napi: 2.10.0
  msgpackr: 2.1.3
  oxfmt: 0.78.0
  oxlint: 1.94.0
  oxlint-tsgolint: 7.0.2007
  pg: 8.23.1
  pino: 10.4.0
  piscina: 5.3.2
  playwright-core: 1.65.1
  preact: 11.3.0
  protobufjs: 8.8.1
  publint: 0.3.25
  reflect-metadata: 0.2.2
  rolldown-plugin-dts: 0.31.0
  rxjs: 7.8.2
  selfsigned: 5.5.0
  semver: 7.8.6
  snappy: 7.4.3
  standardwebhooks: 1.4.2
  testcontainers: 12.2.2
  tsx: 4.23.15
  typedoc: 0.28.20
  typedoc-plugin-markdown: 4.14.1
  typescript: 7.0.2
  vega-datasets: 3.2.1
  vitepress: 1.6.4
  vitest: 5.1.0
  yaml: 2.9.1
  zod: 4.6.7
catalogs:
  # TypeDoc calls the compiler's JavaScript API, which TypeScript 7.0 does not have.
  typedoc:
    typescript: npm:@typescript/typescript6@6.0.2
