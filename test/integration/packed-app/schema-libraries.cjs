// Prints which schema libraries are loaded after a cluster's start, and after a schema of each format is registered.
// Arguments: `import` or `require`, and the package with `startCluster`.
const [way, name] = process.argv.slice(2)
const SCHEMAS = { AVRO: '"int"', JSON: '{"type":"string"}', PROTOBUF: 'syntax = "proto3"; message Empty {}' }

const loaded = new Set()
require('node:module').registerHooks({
  resolve(specifier, context, next) {
    for (const library of /^(?:@bufbuild|ajv|avsc|protobufjs)/.exec(specifier) ?? []) loaded.add(library)
    return next(specifier, context)
  },
})

async function main() {
  const { startCluster } = way === 'import' ? await import(name) : require(name)
  await using cluster = await startCluster({ controllers: 1, brokers: 1, schemaRegistry: true })
  console.log('idle:', ...loaded)
  for (const [schemaType, schema] of Object.entries(SCHEMAS)) {
    const response = await fetch(`${cluster.schemaRegistryUrl}/subjects/${schemaType}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schemaType, schema }),
    })
    if (!response.ok) throw new Error(await response.text())
  }
  console.log('used:', ...[...loaded].sort())
}
void main()
