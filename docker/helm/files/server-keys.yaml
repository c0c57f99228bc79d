# Do not edit: `pnpm docs:generate` writes this file from the source.
node.id: {"type":"int","min":0,"max":2147483647,"valid":"0 … 2147483647"}
cluster.id: {"type":"string"}
broker.rack: {"type":"string"}
log.dirs: {"type":"list"}
log.dir.reserve.bytes: {"type":"int","min":0,"unit":"bytes","valid":"≥ 0"}
process.roles: {"type":"list","values":["broker","controller"],"valid":"any of broker, controller"}
controller.quorum.voters: {"type":"list"}
controller.quorum.fetch.timeout.ms: {"type":"int","min":10,"max":86400000,"unit":"ms","valid":"10 … 86400000"}
controller.quorum.election.timeout.ms: {"type":"int","min":10,"max":86400000,"unit":"ms","valid":"10 … 86400000"}
controller.quorum.election.backoff.max.ms: {"type":"int","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
controller.quorum.request.timeout.ms: {"type":"int","min":10,"max":86400000,"unit":"ms","valid":"10 … 86400000"}
controller.quorum.auto.join.enable: {"type":"boolean"}
feature.level.hold: {"type":"int","min":-1,"max":32767,"valid":"-1 … 32767"}
metadata.log.max.record.bytes.between.snapshots: {"type":"long","min":1,"unit":"bytes","valid":"≥ 1"}
metadata.log.max.snapshot.interval.ms: {"type":"long","min":1000,"max":2147483647,"unit":"ms","valid":"1000 … 2147483647"}
metadata.log.segment.bytes: {"type":"int","min":1024,"max":2147483647,"unit":"bytes","valid":"1024 … 2147483647"}
broker.heartbeat.interval.ms: {"type":"int","min":10,"max":86400000,"unit":"ms","valid":"10 … 86400000"}
broker.session.timeout.ms: {"type":"int","min":50,"max":86400000,"unit":"ms","valid":"50 … 86400000"}
broker.fault.timeout.ms: {"type":"int","min":100,"max":86400000,"unit":"ms","valid":"100 … 86400000"}
broker.slow.flush.ms: {"type":"int","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
controlled.shutdown.timeout.ms: {"type":"int","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
request.timeout.ms: {"type":"int","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
controller.wait.timeout.ms: {"type":"int","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
controller.retry.backoff.ms: {"type":"int","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
controller.retry.backoff.max.ms: {"type":"int","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
initial.broker.registration.timeout.ms: {"type":"int","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
shutdown.stall.timeout.ms: {"type":"int","min":1000,"max":86400000,"unit":"ms","valid":"1000 … 86400000"}
metadata.propagation.timeout.ms: {"type":"int","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
auto.leader.rebalance.enable: {"type":"boolean"}
leader.imbalance.check.interval.seconds: {"type":"long","min":1,"max":86400,"valid":"1 … 86400"}
leader.imbalance.per.broker.percentage: {"type":"int","min":0,"max":100,"valid":"0 … 100"}
listeners: {"type":"list"}
advertised.listeners: {"type":"list"}
listener.security.protocol.map: {"type":"list"}
controller.listener.names: {"type":"list"}
inter.broker.listener.name: {"type":"string"}
allow.insecure: {"type":"boolean"}
max.connections: {"type":"int","min":1,"max":2147483647,"valid":"1 … 2147483647"}
max.connections.per.ip: {"type":"int","min":1,"max":2147483647,"valid":"1 … 2147483647"}
connections.max.idle.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
connection.handshake.timeout.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
request.receive.timeout.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
socket.request.max.bytes: {"type":"int","min":1024,"max":2147483647,"unit":"bytes","valid":"1024 … 2147483647"}
queued.max.request.bytes: {"type":"long","min":65536,"unit":"bytes","valid":"≥ 65536"}
connection.requests.max: {"type":"int","min":1,"max":100000,"valid":"1 … 100000"}
connection.produce.max.bytes: {"type":"int","min":65536,"unit":"bytes","valid":"≥ 65536"}
connection.output.max.bytes: {"type":"int","min":65536,"unit":"bytes","valid":"≥ 65536"}
fetch.max.bytes: {"type":"int","min":1024,"max":2147483647,"unit":"bytes","valid":"1024 … 2147483647"}
sendfile.min.bytes: {"type":"int","min":1,"max":2147483647,"unit":"bytes","valid":"1 … 2147483647"}
sendfile.verify.checksums: {"type":"boolean"}
replica.selector.class: {"type":"string"}
max.request.partition.size.limit: {"type":"int","min":1,"valid":"≥ 1"}
quota.window.num: {"type":"int","min":1,"max":3600,"valid":"1 … 3600"}
quota.window.size.seconds: {"type":"int","min":1,"max":3600,"valid":"1 … 3600"}
http.listeners: {"type":"list"}
http.metrics.token: {"type":"password"}
http.metrics.public: {"type":"boolean"}
dashboard.read.only: {"type":"boolean"}
dashboard.listener.name: {"type":"string"}
dashboard.session.idle.ms: {"type":"int","min":1000,"max":2147483647,"unit":"ms","valid":"1000 … 2147483647"}
dashboard.session.max.ms: {"type":"int","min":1000,"max":2147483647,"unit":"ms","valid":"1000 … 2147483647"}
schema.registry.listeners: {"type":"list"}
schema.registry.takeover: {"type":"boolean"}
schema.providers.avro.validate.defaults: {"type":"boolean"}
ssl.keystore.location: {"type":"string","scope":"listener"}
ssl.keystore.type: {"type":"string","scope":"listener"}
ssl.keystore.password: {"type":"password","scope":"listener"}
ssl.keystore.key: {"type":"password","scope":"listener"}
ssl.keystore.certificate.chain: {"type":"password","scope":"listener"}
ssl.key.password: {"type":"password","scope":"listener"}
ssl.truststore.location: {"type":"string","scope":"listener"}
ssl.truststore.type: {"type":"string","scope":"listener"}
ssl.truststore.password: {"type":"password","scope":"listener"}
ssl.truststore.certificates: {"type":"password","scope":"listener"}
ssl.crl.location: {"type":"string","scope":"listener"}
ssl.client.auth: {"type":"enum","values":["required","requested","none"],"scope":"listener","valid":"one of required, requested, none"}
ssl.enabled.protocols: {"type":"list","values":["TLSv1","TLSv1.1","TLSv1.2","TLSv1.3"],"scope":"listener","valid":"any of TLSv1, TLSv1.1, TLSv1.2, TLSv1.3"}
ssl.cipher.suites: {"type":"list","scope":"listener"}
ssl.endpoint.identification.algorithm: {"type":"enum","values":["https","HTTPS","none",""],"scope":"listener","valid":"one of https, HTTPS, none"}
ssl.principal.mapping.rules: {"type":"string","scope":"listener"}
sasl.enabled.mechanisms: {"type":"list","values":["PLAIN","SCRAM-SHA-256","SCRAM-SHA-512","OAUTHBEARER"],"scope":"listener","valid":"any of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER"}
connection.failed.authentication.delay.ms: {"type":"long","min":0,"max":2147483647,"scope":"listener","unit":"ms","valid":"0 … 2147483647"}
connection.login.timeout.ms: {"type":"long","min":1,"max":2147483647,"scope":"listener","unit":"ms","valid":"1 … 2147483647"}
connection.password.change.grace.ms: {"type":"long","min":0,"max":2147483647,"scope":"listener","unit":"ms","valid":"0 … 2147483647"}
connections.max.reauth.ms: {"type":"long","min":0,"scope":"mechanism","unit":"ms","valid":"≥ 0"}
sasl.server.callback.handler.class: {"type":"string","scope":"mechanism"}
initial.user.name: {"type":"string"}
initial.user.password: {"type":"password"}
sasl.oauthbearer.jwks.endpoint.url: {"type":"string","scope":"mechanism"}
sasl.oauthbearer.expected.issuer: {"type":"string","scope":"mechanism"}
sasl.oauthbearer.expected.audience: {"type":"list","scope":"mechanism"}
sasl.oauthbearer.sub.claim.name: {"type":"string","scope":"mechanism"}
sasl.oauthbearer.scope.claim.name: {"type":"string","scope":"mechanism"}
sasl.oauthbearer.clock.skew.seconds: {"type":"int","min":0,"max":30,"scope":"mechanism","valid":"0 … 30"}
sasl.oauthbearer.jwks.endpoint.refresh.ms: {"type":"long","min":1000,"max":2147483647,"scope":"mechanism","unit":"ms","valid":"1000 … 2147483647"}
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms: {"type":"long","min":1,"max":2147483647,"scope":"mechanism","unit":"ms","valid":"1 … 2147483647"}
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms: {"type":"long","min":1,"max":2147483647,"scope":"mechanism","unit":"ms","valid":"1 … 2147483647"}
security.inter.broker.protocol: {"type":"enum","values":["PLAINTEXT","SSL","SASL_PLAINTEXT","SASL_SSL"],"valid":"one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL"}
sasl.mechanism.inter.broker.protocol: {"type":"enum","values":["PLAIN","SCRAM-SHA-256","SCRAM-SHA-512"],"valid":"one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"}
sasl.mechanism.controller.protocol: {"type":"enum","values":["PLAIN","SCRAM-SHA-256","SCRAM-SHA-512"],"valid":"one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"}
sasl.node.username: {"type":"string","scope":"listener"}
sasl.node.password: {"type":"password","scope":"listener"}
sasl.jaas.config: {"type":"password","scope":"mechanism"}
security.metadata.max.age.ms: {"type":"int","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
security.transition: {"type":"enum","values":["accept","prefer"],"valid":"one of accept, prefer"}
authorizer.class.name: {"type":"enum","values":["StandardAuthorizer","org.apache.kafka.metadata.authorizer.StandardAuthorizer","AclAuthorizer","kafka.security.authorizer.AclAuthorizer"],"valid":"one of StandardAuthorizer, org.apache.kafka.metadata.authorizer.StandardAuthorizer, AclAuthorizer, kafka.security.authorizer.AclAuthorizer"}
super.users: {"type":"string"}
allow.everyone.if.no.acl.found: {"type":"boolean"}
auto.create.topics.enable: {"type":"boolean"}
auto.create.timeout.ms: {"type":"long","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
delete.topic.enable: {"type":"boolean"}
num.partitions: {"type":"int","min":1,"max":2147483647,"valid":"1 … 2147483647"}
default.replication.factor: {"type":"int","min":1,"max":32767,"valid":"1 … 32767"}
max.partitions.per.request: {"type":"int","min":1,"max":1000000,"valid":"1 … 1000000"}
cordoned.log.dirs: {"type":"list","valid":"`*` or empty"}
group.min.session.timeout.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.max.session.timeout.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.initial.rebalance.delay.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.reconnect.timeout.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.max.size: {"type":"int","min":1,"valid":"≥ 1"}
group.consumer.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.min.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.max.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.min.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.max.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.consumer.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.consumer.min.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.consumer.max.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.consumer.max.size: {"type":"int","min":1,"valid":"≥ 1"}
group.consumer.assignors: {"type":"list"}
group.consumer.migration.policy: {"type":"enum","values":["bidirectional","upgrade","downgrade","disabled"],"valid":"one of bidirectional, upgrade, downgrade, disabled"}
group.share.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.min.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.max.session.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.min.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.max.heartbeat.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.share.min.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.share.max.assignment.interval.ms: {"type":"int","min":0,"unit":"ms","valid":"≥ 0"}
group.share.record.lock.duration.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.min.record.lock.duration.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.max.record.lock.duration.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
group.share.delivery.count.limit: {"type":"int","min":2,"max":32767,"valid":"2 … 32767"}
group.share.min.delivery.count.limit: {"type":"int","min":2,"max":32767,"valid":"2 … 32767"}
group.share.max.delivery.count.limit: {"type":"int","min":2,"max":32767,"valid":"2 … 32767"}
group.share.partition.max.record.locks: {"type":"int","min":1,"max":10000,"valid":"1 … 10000"}
group.share.min.partition.max.record.locks: {"type":"int","min":1,"max":10000,"valid":"1 … 10000"}
group.share.max.partition.max.record.locks: {"type":"int","min":1,"max":10000,"valid":"1 … 10000"}
group.share.max.size: {"type":"int","min":1,"valid":"≥ 1"}
offset.metadata.max.bytes: {"type":"int","min":0,"unit":"bytes","valid":"≥ 0"}
offsets.retention.minutes: {"type":"int","min":1,"valid":"≥ 1"}
offsets.retention.check.interval.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
group.config.retention.ms: {"type":"long","min":1000,"unit":"ms","valid":"≥ 1000"}
group.state.max.bytes: {"type":"long","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
offsets.commit.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
offsets.topic.num.partitions: {"type":"int","min":1,"valid":"≥ 1"}
offsets.topic.replication.factor: {"type":"int","min":1,"max":32767,"valid":"1 … 32767"}
offsets.topic.segment.bytes: {"type":"int","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
errors.deadletterqueue.auto.create.topics.enable: {"type":"boolean"}
errors.deadletterqueue.topic.name.prefix: {"type":"string"}
transaction.max.timeout.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
transactional.id.expiration.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
transaction.remove.expired.transaction.cleanup.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
transaction.state.log.num.partitions: {"type":"int","min":1,"valid":"≥ 1"}
transaction.state.log.replication.factor: {"type":"int","min":1,"max":32767,"valid":"1 … 32767"}
transaction.state.log.min.isr: {"type":"int","min":1,"valid":"≥ 1"}
transaction.state.log.segment.bytes: {"type":"int","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
remote.storage.url: {"type":"string"}
remote.storage.endpoint: {"type":"string"}
remote.storage.region: {"type":"string"}
remote.storage.path.style: {"type":"enum","values":["auto","true","false"],"valid":"one of auto, true, false"}
remote.storage.credentials: {"type":"enum","values":["environment","aws"],"valid":"one of environment, aws"}
remote.storage.proxy: {"type":"string"}
remote.storage.request.timeout.ms: {"type":"int","min":100,"unit":"ms","valid":"≥ 100"}
remote.storage.class: {"type":"string"}
remote.storage.sse.algorithm: {"type":"string"}
remote.storage.sse.kms.key.id: {"type":"string"}
remote.storage.settings.check.enable: {"type":"boolean"}
remote.backup.enable: {"type":"boolean"}
remote.backup.interval.ms: {"type":"long","min":100,"unit":"ms","valid":"≥ 100"}
remote.backup.retention.hourly: {"type":"int","min":0,"max":1000,"valid":"0 … 1000"}
remote.backup.retention.daily: {"type":"int","min":0,"max":1000,"valid":"0 … 1000"}
remote.backup.retention.weekly: {"type":"int","min":0,"max":1000,"valid":"0 … 1000"}
remote.backup.partition.wait.ms: {"type":"int","min":100,"unit":"ms","valid":"≥ 100"}
remote.backup.verify.enable: {"type":"boolean"}
remote.backup.verify.max.bytes.per.second: {"type":"long","min":1,"unit":"bytes","valid":"≥ 1"}
remote.backup.verify.recheck.interval.ms: {"type":"long","min":100,"unit":"ms","valid":"≥ 100"}
remote.backup.verify.reread.interval.ms: {"type":"long","min":100,"unit":"ms","valid":"≥ 100"}
remote.log.storage.system.enable: {"type":"boolean"}
remote.storage.object.bytes: {"type":"int","min":1024,"max":268435456,"unit":"bytes","valid":"1024 … 268435456"}
remote.storage.upload.interval.ms: {"type":"long","min":1,"unit":"ms","valid":"≥ 1"}
remote.storage.read.back.enable: {"type":"boolean"}
remote.storage.cache.bytes: {"type":"long","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
remote.storage.delete.delay.ms: {"type":"long","min":100,"unit":"ms","valid":"≥ 100"}
remote.log.manager.task.interval.ms: {"type":"long","min":1,"unit":"ms","valid":"≥ 1"}
remote.log.manager.copy.max.bytes.per.second: {"type":"long","min":1,"unit":"bytes","valid":"≥ 1"}
remote.log.manager.fetch.max.bytes.per.second: {"type":"long","min":1,"unit":"bytes","valid":"≥ 1"}
replica.lag.time.max.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
producer.id.expiration.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
log.flush.offset.checkpoint.interval.ms: {"type":"int","min":1,"unit":"ms","valid":"≥ 1"}
replica.high.watermark.checkpoint.interval.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
log.cleaner.enable: {"type":"boolean"}
log.cleaner.backoff.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
log.cleaner.dedupe.buffer.size: {"type":"long","min":1048576,"max":2147483647,"unit":"bytes","valid":"1048576 … 2147483647"}
log.cleaner.io.max.bytes.per.second: {"type":"double","min":1,"unit":"bytes","valid":"≥ 1"}
log.retention.check.interval.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
clock.max.skew.ms: {"type":"long","min":1000,"unit":"ms","valid":"≥ 1000"}
clock.jump.delay.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.scrub.enable: {"type":"boolean"}
log.scrub.bytes.per.second: {"type":"long","min":1024,"unit":"bytes","valid":"≥ 1024"}
log.scrub.interval.ms: {"type":"long","min":1,"max":2147483647,"unit":"ms","valid":"1 … 2147483647"}
leader.replication.throttled.rate: {"type":"long","min":0,"unit":"bytes","valid":"≥ 0"}
follower.replication.throttled.rate: {"type":"long","min":0,"unit":"bytes","valid":"≥ 0"}
shards: {"type":"int","min":-1,"max":1024,"valid":"-1 … 1024"}
shards.max: {"type":"int","min":-1,"max":1024,"valid":"-1 … 1024"}
shard.heap.max.bytes: {"type":"long","min":-1,"unit":"bytes","valid":"≥ -1"}
codec.threads: {"type":"int","min":0,"max":1024,"valid":"0 … 1024"}
num.recovery.threads.per.data.dir: {"type":"int","min":0,"max":1024,"valid":"0 … 1024"}
codec.inline.max.bytes: {"type":"int","min":0,"max":2147483647,"unit":"bytes","valid":"0 … 2147483647"}
buffer.pool.max.bytes: {"type":"long","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
max.incremental.fetch.session.cache.slots: {"type":"int","min":0,"max":2147483647,"valid":"0 … 2147483647"}
group.share.max.share.sessions: {"type":"int","min":1,"max":2147483647,"valid":"1 … 2147483647"}
log.flush.journal.bytes: {"type":"int","min":0,"max":1073741824,"unit":"bytes","valid":"0 … 1073741824"}
log.flush.journal.min.partitions: {"type":"int","min":1,"max":2147483647,"valid":"1 … 2147483647"}
replica.linger.ms: {"type":"int","min":-1,"max":100,"unit":"ms","valid":"-1 … 100"}
replica.page.cache.bytes: {"type":"long","min":-1,"unit":"bytes","valid":"≥ -1"}
shard.restart.backoff.ms: {"type":"long","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
shard.restart.backoff.max.ms: {"type":"long","min":1,"max":86400000,"unit":"ms","valid":"1 … 86400000"}
shutdown.drain.timeout.ms: {"type":"long","min":0,"max":2147483647,"unit":"ms","valid":"0 … 2147483647"}
logging.level: {"type":"enum","values":["debug","info","warn","error","silent"],"valid":"one of debug, info, warn, error, silent"}
logging.format: {"type":"enum","values":["auto","human","json"],"valid":"one of auto, human, json"}
log.cleanup.policy: {"type":"list","values":["compact","delete"],"valid":"any of compact, delete"}
compression.gzip.level: {"type":"int","min":-1,"max":9,"valid":"-1 … 9"}
compression.lz4.level: {"type":"int","min":1,"max":17,"valid":"1 … 17"}
compression.type: {"type":"enum","values":["uncompressed","zstd","lz4","snappy","gzip","producer"],"valid":"one of uncompressed, zstd, lz4, snappy, gzip, producer"}
compression.zstd.level: {"type":"int","min":-131072,"max":22,"valid":"-131072 … 22"}
log.cleaner.delete.retention.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.segment.delete.delay.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.flush.interval.messages: {"type":"long","min":1,"unit":"count","valid":"≥ 1"}
log.flush.interval.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.flush.scheduler.interval.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.flush.policy: {"type":"enum","values":["commit","interval","os"],"valid":"one of commit, interval, os"}
log.index.interval.bytes: {"type":"int","min":0,"unit":"bytes","valid":"≥ 0"}
log.local.retention.bytes: {"type":"long","min":-2,"unit":"bytes","valid":"≥ -2"}
log.local.retention.ms: {"type":"long","min":-2,"unit":"ms","valid":"≥ -2"}
log.cleaner.max.compaction.lag.ms: {"type":"long","min":1,"unit":"ms","valid":"≥ 1"}
max.decompressed.message.bytes: {"type":"int","min":1,"max":2147483639,"unit":"bytes","valid":"1 … 2147483639"}
message.max.bytes: {"type":"int","min":0,"unit":"bytes","valid":"≥ 0"}
log.message.timestamp.after.max.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.message.timestamp.before.max.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.message.timestamp.type: {"type":"enum","values":["CreateTime","LogAppendTime"],"valid":"one of CreateTime, LogAppendTime"}
log.cleaner.min.cleanable.ratio: {"type":"double","min":0,"max":1,"unit":"ratio","valid":"0 … 1"}
log.cleaner.min.compaction.lag.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
min.insync.replicas: {"type":"int","min":1,"unit":"count","valid":"≥ 1"}
log.preallocate: {"type":"boolean"}
log.remote.copy.lag.bytes: {"type":"long","min":-1,"unit":"bytes","valid":"≥ -1"}
log.remote.copy.lag.ms: {"type":"long","min":-1,"unit":"ms","valid":"≥ -1"}
log.retention.bytes: {"type":"long","min":-1,"unit":"bytes","valid":"≥ -1"}
log.retention.ms: {"type":"long","min":-1,"unit":"ms","valid":"≥ -1"}
log.retention.minutes: {"type":"long","min":-1,"unit":"minutes","valid":"≥ -1"}
log.retention.hours: {"type":"int","min":-1,"unit":"hours","valid":"≥ -1"}
log.segment.bytes: {"type":"int","min":1048576,"unit":"bytes","valid":"≥ 1048576"}
log.index.size.max.bytes: {"type":"int","min":4,"unit":"bytes","valid":"≥ 4"}
log.roll.jitter.ms: {"type":"long","min":0,"unit":"ms","valid":"≥ 0"}
log.roll.jitter.hours: {"type":"int","min":0,"unit":"hours","valid":"≥ 0"}
log.roll.ms: {"type":"long","min":1,"unit":"ms","valid":"≥ 1"}
log.roll.hours: {"type":"int","min":1,"unit":"hours","valid":"≥ 1"}
unclean.leader.election.enable: {"type":"boolean"}
