# The image of every node; what it is, is the command: `broker` or `controller`. Every configuration key can be given
# as an environment variable (docs/reference/config.md). Without a command it stands in for Kafka's images (README.md).
# Only what the classic builder understands, so that no buildx is needed:
#
#   docker build -f docker/Dockerfile -t millrace:local .
ARG BASE_IMAGE=node:24-bookworm-slim

FROM ${BASE_IMAGE} AS build
WORKDIR /build/millrace
ENV CI=true

# Downloads stay cached as long as no version changes. Of the repository's own tools only the compiler, the bundler
# and the types that the sources name are wanted; they lie one folder up, where every package finds them.
COPY package.json pnpm-lock.yaml pnpm-workspace.yaml ./
RUN npm install --global --no-audit --no-fund "$(node -p 'require("./package.json").packageManager')" \
 && npm install --prefix /build --no-audit --no-fund \
      $(sed -nE "s/^  '?(typescript|rolldown|@types\/node|@opentelemetry\/api)'?: (.+)$/\1@\2/p" pnpm-workspace.yaml) \
 && pnpm fetch --prod --ignore-scripts

COPY tsconfig.base.json ./
COPY packages packages
COPY scripts/bundle.ts scripts/
COPY scripts/bundling scripts/bundling
# What is bundled into the command line is none of its dependencies: it lies one folder up, too.
RUN pnpm install --offline --frozen-lockfile --prod \
 && mkdir -p /build/node_modules/@millrace && ln -s /build/millrace/packages/* /build/node_modules/@millrace/ \
 && /build/node_modules/.bin/tsc -b packages/cli --noCheck --checkers 1 \
 && node scripts/bundle.ts packages --program \
 && pnpm --filter @millrace/cli deploy --prod /out \
 && find /out -name '*.d.ts' -delete -o -name '*.map' -delete -o -name '*.tsbuildinfo' -delete \
 && chmod +x /out/dist/main.js

FROM ${BASE_IMAGE}
WORKDIR /app
COPY --from=build /out ./
RUN ln -s /app/dist/main.js /usr/local/bin/millrace \
 && install -d -o 1000 -g 1000 /var/lib/millrace .compile-cache
USER 1000:1000
ENV NODE_ENV=production NODE_COMPILE_CACHE=/app/.compile-cache MILLRACE_LOG_DIRS=/var/lib/millrace \
    MILLRACE_HTTP_LISTENERS=127.0.0.1:8092-8191
# The compiled code of a broker that ran, and of a client: a third of what a start costs, six times in compose.yaml.
RUN MILLRACE_LOG_DIRS=/tmp/warm-up millrace broker & \
  for i in $(seq 60); do millrace cluster describe && break; sleep 0.5; done \
 && kill $! && wait $! && rm -r /tmp/warm-up
USER 0
COPY docker/bin /app/bin
RUN chmod 755 /app/bin/* && /app/bin/install-paths && chmod 777 /var/lib/millrace
USER 1000:1000
VOLUME /var/lib/millrace
EXPOSE 9092
HEALTHCHECK --interval=2s --timeout=4s --start-period=60s --retries=3 CMD ["millrace-ready"]
ENTRYPOINT ["millrace-entry"]
CMD ["broker", "--kafka-image"]
