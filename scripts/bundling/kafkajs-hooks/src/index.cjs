// Datadog extends this export. New Relic rewrites the constructor of the class named `Client`.
const { Kafka } = require('../../../bundle.js')
const createConsumer = require('./consumer/index.js')
const createProducer = require('./producer/index.js')

/** New Relic finds this method by the symbol's description. */
const CREATE_CLUSTER = Symbol('private:Kafka:createCluster')
/** Declared in cluster-id.ts of the package. */
const CLUSTER_ID = Symbol.for('millrace.kafkajs.clusterId')

/** The part of kafkajs's `Cluster` from which tracers read the cluster's id. It makes no requests. */
function createCluster(client) {
  let metadata
  const brokerPool = {
    get metadata() {
      const clusterId = client[CLUSTER_ID]()
      if (clusterId !== null && clusterId !== metadata?.clusterId) metadata = { clusterId }
      return metadata
    },
    // New Relic wraps it, and reads `metadata` afterwards.
    async refreshMetadata() {},
  }
  const { connect } = client
  client.connect = async () => {
    await connect()
    await brokerPool.refreshMetadata()
  }
  return { brokerPool }
}

module.exports = class Client extends Kafka {
  constructor(config) {
    super(config)
    Object.defineProperty(this, CREATE_CLUSTER, { value: createCluster, writable: true })
  }

  producer(config) {
    const producer = super.producer(config)
    return createProducer({ producer, cluster: this[CREATE_CLUSTER](producer) })
  }

  consumer(config) {
    const consumer = super.consumer(config)
    return createConsumer({ consumer, cluster: this[CREATE_CLUSTER](consumer) })
  }

  // Tools that mock a class may look at its own methods only.
  admin(config) {
    return super.admin(config)
  }

  logger() {
    return super.logger()
  }
}
